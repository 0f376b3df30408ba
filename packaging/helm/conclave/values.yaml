# docs/operate/containers.md explains how to use the chart. values.schema.json refuses keys that are not here.

# Lets a parent chart disable this chart through the `condition` of its dependency.
enabled: true
# Set by a parent chart for all of its subcharts.
global:
  imageRegistry: ""     # replaces the registry of image.repository
  imagePullSecrets: []  # in addition to image.pullSecrets

# The number of pods, each a member of the cell (cluster). 0 stops the cell and keeps its members.
replicas: 3
# The number of voting pods, counted from the first. The others are observers. 0: all pods vote.
voters: 0

image:
  repository: localhost/conclave
  tag: ""  # empty: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []  # names of Secrets

# Server settings, as in conclave.toml (docs/operate/configuration.md). Members and directories are set automatically.
configuration: ""
# Secrets with files that these settings refer to. Each is mounted at /etc/conclave/files/NAME.
secrets: []

# A Secret with the super user's password in the key `password`. Empty: the chart generates a password once.
passwordSecret: ""

tls:
  enabled: false  # between the replicas, and for clients on port 2281
  secret: ""      # an existing Secret with tls.crt, tls.key and ca.crt
  issuer: {}      # or a cert-manager issuerRef. If neither is set, the chart generates a certificate
  names: []       # additional DNS names and IP addresses for the certificate

etcd:
  enabled: false  # serves the etcd v3 API on port 2379, with TLS if tls.enabled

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
  claim: ""  # an existing PersistentVolumeClaim. Empty: the chart creates one, which is kept on uninstall
  size: 8Gi
  class: ""

# While `file` or `zookeeperClaim` is set, the pods are stopped and a Job restores the data to the first pod's volume.
restore:
  file: ""            # the name of a file on the backup volume
  zookeeperClaim: ""  # the claim of a stopped server of Bitnami's ZooKeeper chart
# The incarnation ID that the restore Job printed. Keep it set after a restore.
incarnation: ""

# Settings for the backup and restore Jobs.
jobs:
  deadlineSeconds: 21600  # a Job fails after this time, so that one that hangs does not block later backups
  podAnnotations: {}      # override podAnnotations, for example to turn off a service mesh's sidecar

serviceMonitor:
  enabled: false  # needs the Prometheus Operator
  interval: 30s
  labels: {}

# Pod anti-affinity across nodes: required, preferred, or none. `affinity` overrides it.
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

# How long a terminating pod waits to leave the cell, or for the other pods to form a majority without it.
stopTimeoutSeconds: 45
clusterDomain: cluster.local
# The name of the StatefulSet and the Service. Empty: the release name, plus -conclave unless it contains that word.
name: ""
