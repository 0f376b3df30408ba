# docs/operate/containers.md explains how to use the chart. values.schema.json refuses keys that are not here.

# For a parent chart that names it in the `condition` of its dependency.
enabled: true
# Set by a parent chart for all of its subcharts.
global:
  imageRegistry: ""     # replaces the registry of image.repository
  imagePullSecrets: []  # in addition to image.pullSecrets

# Pods, and members of the cell. 0 stops the cell and keeps its members.
replicas: 3
# So many pods vote, from the first on; the others are observers. 0: all vote.
voters: 0

image:
  repository: localhost/conclave
  tag: ""  # empty: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []  # names

# Settings of the servers, as in conclave.toml (docs/operate/configuration.md). The pods add the members and their directories.
configuration: ""
# Secrets that these settings name files of. Each is mounted at /etc/conclave/files/NAME.
secrets: []

# A Secret whose key `password` is the super user's. Empty: the chart draws one, and keeps it on upgrades.
passwordSecret: ""

tls:
  enabled: false  # between the replicas, and for clients on port 2281
  secret: ""      # an existing Secret with tls.crt, tls.key and ca.crt
  issuer: {}      # or the issuerRef with which cert-manager fills one. With neither the chart makes a certificate
  names: []       # further DNS names and IP addresses of the certificate

storage:
  size: 8Gi
  class: ""  # empty: the cluster's default

resources:
  requests: {cpu: 100m, memory: 512Mi}
  limits: {memory: 512Mi}

service:
  type: ClusterIP
  annotations: {}

backup:
  enabled: false
  schedule: "17 3 * * *"
  keepDays: 30
  claim: ""  # an existing PersistentVolumeClaim. Empty: the chart makes one, which outlives the release
  size: 8Gi
  class: ""

# While one of the first two is set, no pod runs, and a Job makes a new cell on the first pod's volume.
restore:
  file: ""            # the name of a backup on the volume of backups
  zookeeperClaim: ""  # the claim of a stopped server of Bitnami's ZooKeeper chart
# What that Job has printed.
incarnation: ""

# The Jobs of backup and restore.
jobs:
  deadlineSeconds: 21600  # a Job fails after this time, so that one that hangs does not block later backups
  podAnnotations: {}      # override podAnnotations, for example to turn off a service mesh's sidecar

serviceMonitor:
  enabled: false  # needs the Prometheus Operator
  interval: 30s
  labels: {}

# Pods on different nodes: required, preferred, or none. `affinity` replaces it.
spread: preferred
affinity: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1001
  runAsGroup: 1001
  fsGroup: 1001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

# How long a pod that was told to stop waits to leave the cell, or for the others to be a majority without it.
stopTimeoutSeconds: 45
clusterDomain: cluster.local
# Of the StatefulSet and the Service. Empty: the release's name, with -conclave behind it unless it has that word.
name: ""
