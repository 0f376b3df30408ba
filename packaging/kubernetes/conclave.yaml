# Made from the chart by `./dev image --manifests`. docs/operate/containers.md says how to use it.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "conclave"
  namespace: "conclave"
  labels:
    app.kubernetes.io/name: conclave
    app.kubernetes.io/instance: "conclave"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: conclave
      app.kubernetes.io/instance: "conclave"
      app.kubernetes.io/component: replica
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "conclave"
  namespace: "conclave"
  labels:
    app.kubernetes.io/name: conclave
    app.kubernetes.io/instance: "conclave"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: "conclave"
  namespace: "conclave"
  labels:
    app.kubernetes.io/name: conclave
    app.kubernetes.io/instance: "conclave"
data:
  conclave.toml: ""
---
# The pods record here that the cell exists, so that pods with empty volumes do not bootstrap a second one.
apiVersion: v1
kind: ConfigMap
metadata:
  name: "conclave-founded"
  namespace: "conclave"
  labels:
    app.kubernetes.io/name: conclave
    app.kubernetes.io/instance: "conclave"
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: "conclave-backups"
  namespace: "conclave"
  labels:
    app.kubernetes.io/name: conclave
    app.kubernetes.io/instance: "conclave"
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: "8Gi"
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "conclave"
  namespace: "conclave"
  labels:
    app.kubernetes.io/name: conclave
    app.kubernetes.io/instance: "conclave"
rules:
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: ["conclave"]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [conclave-founded]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "conclave"
  namespace: "conclave"
  labels:
    app.kubernetes.io/name: conclave
    app.kubernetes.io/instance: "conclave"
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: "conclave"}
subjects:
  - {kind: ServiceAccount, name: "conclave", namespace: "conclave"}
---
apiVersion: v1
kind: Service
metadata:
  name: "conclave"
  namespace: "conclave"
  labels:
    app.kubernetes.io/name: conclave
    app.kubernetes.io/instance: "conclave"
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: conclave
    app.kubernetes.io/instance: "conclave"
    app.kubernetes.io/component: replica
  ports:
    - {name: client, port: 2181}
    - {name: locks, port: 2190}
---
apiVersion: v1
kind: Service
metadata:
  name: "conclave-headless"
  namespace: "conclave"
  labels:
    app.kubernetes.io/name: conclave
    app.kubernetes.io/instance: "conclave"
    app.kubernetes.io/component: headless
spec:
  clusterIP: None
  publishNotReadyAddresses: true  # pods have to find each other to become ready
  selector:
    app.kubernetes.io/name: conclave
    app.kubernetes.io/instance: "conclave"
    app.kubernetes.io/component: replica
  ports:
    - {name: peer, port: 2888}
    - {name: metrics, port: 7000}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "conclave"
  namespace: "conclave"
  labels:
    app.kubernetes.io/name: conclave
    app.kubernetes.io/instance: "conclave"
  annotations: {conclave/replicas: "3"}
spec:
  replicas: 3
  serviceName: conclave-headless
  podManagementPolicy: Parallel  # no pod is ready before a majority runs
  selector:
    matchLabels:
      app.kubernetes.io/name: conclave
      app.kubernetes.io/instance: "conclave"
      app.kubernetes.io/component: replica
  template:
    metadata:
      labels:
        app.kubernetes.io/component: replica
        app.kubernetes.io/instance: conclave
        app.kubernetes.io/name: conclave
      annotations:
        checksum/configuration: e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855
    spec:
      enableServiceLinks: false
      securityContext:
        fsGroup: 1001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1001
        runAsNonRoot: true
        runAsUser: 1001
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: "conclave"
      terminationGracePeriodSeconds: 60
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: replica
                    app.kubernetes.io/instance: conclave
                    app.kubernetes.io/name: conclave
                topologyKey: kubernetes.io/hostname
      containers:
        - name: conclave
          image: "localhost/conclave:0.4.0"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          args:
            - pod
            - run
            - --stateful-set=conclave
            - --name=$(POD_NAME)
            - --hosts=conclave-{}.conclave-headless.conclave.svc.cluster.local
            - --cell=conclave
            - --voters=0
            - --config=/etc/conclave/settings/conclave.toml
            - --password-file=/etc/conclave/super/password
            - --stop-timeout=45
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: CONCLAVE_SERVERS, value: "$(POD_NAME).conclave-headless.conclave.svc.cluster.local:2181"}
          ports:
            - {name: client, containerPort: 2181}
            - {name: locks, containerPort: 2190}
            - {name: locks-udp, containerPort: 2190, protocol: UDP}
            - {name: peer, containerPort: 2888}
            - {name: metrics, containerPort: 7000}
          startupProbe:  # a server answers when it has read its journal
            exec: {command: [conclave, pod, alive]}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 900
          livenessProbe:
            exec: {command: [conclave, pod, alive]}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            exec: {command: [conclave, pod, ready]}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 512Mi
          volumeMounts:
            - {name: data, mountPath: /var/lib/conclave}
            - {name: run, mountPath: /run/conclave}
            - {name: settings, mountPath: /etc/conclave/settings, readOnly: true}
            - {name: password, mountPath: /etc/conclave/super, readOnly: true}
      volumes:
        - name: run
          emptyDir: {medium: Memory, sizeLimit: 4Mi}
        - name: settings
          configMap: {name: "conclave"}
        - name: password
          secret: {secretName: "conclave-super", defaultMode: 288}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: "8Gi"
---
# Most storage classes bind a claim when a pod uses it. Without this Job, helm --wait would wait for the first backup.
apiVersion: batch/v1
kind: Job
metadata:
  name: "conclave-bind-ff8cc0"
  namespace: "conclave"
  labels:
    app.kubernetes.io/name: conclave
    app.kubernetes.io/instance: "conclave"
spec:
  activeDeadlineSeconds: 21600
  template:
    metadata: {}
    spec:
      enableServiceLinks: false
      securityContext:
        fsGroup: 1001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1001
        runAsNonRoot: true
        runAsUser: 1001
        seccompProfile:
          type: RuntimeDefault
      automountServiceAccountToken: false
      restartPolicy: Never
      containers:
        - name: bind
          image: "localhost/conclave:0.4.0"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          command: [test, -w, /backups]
          resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 32Mi}}
          volumeMounts:
            - {name: backups, mountPath: /backups}
      volumes:
        - name: backups
          persistentVolumeClaim: {claimName: "conclave-backups"}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: "conclave-backup"
  namespace: "conclave"
  labels:
    app.kubernetes.io/name: conclave
    app.kubernetes.io/instance: "conclave"
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 21600
      template:
        metadata: {}
        spec:
          enableServiceLinks: false
          securityContext:
            fsGroup: 1001
            fsGroupChangePolicy: OnRootMismatch
            runAsGroup: 1001
            runAsNonRoot: true
            runAsUser: 1001
            seccompProfile:
              type: RuntimeDefault
          automountServiceAccountToken: false
          restartPolicy: Never
          containers:
            - name: backup
              image: "localhost/conclave:0.4.0"
              imagePullPolicy: IfNotPresent
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              command: [sh, -ec]
              args:
                - |
                  export CONCLAVE_AUTH="digest:super:$(head -n 1 /etc/conclave/super/password | tr -d '\r')"
                  file=/backups/$(date -u +%Y-%m-%dT%H%M%SZ).backup
                  conclave backup save "$file"
                  conclave backup verify "$file"
                  ls -t /backups/*.backup | tail -n +4 | while read -r old; do
                    find "$old" -mtime +30 -exec rm {} \;
                  done
              env:
                - {name: CONCLAVE_SERVERS, value: "conclave:2181"}
              resources:
                limits:
                  memory: 512Mi
                requests:
                  cpu: 100m
                  memory: 512Mi
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: password, mountPath: /etc/conclave/super, readOnly: true}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: "conclave-backups"}
            - name: password
              secret: {secretName: "conclave-super", defaultMode: 288}
