# An ensemble of Debian's ZooKeeper with the names, variables, paths and user that Bitnami's chart gives its own.
apiVersion: v1
kind: Service
metadata: {name: zookeeper-headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: zookeeper}
---
apiVersion: v1
kind: Service
metadata: {name: zookeeper}
spec:
  selector: {app: zookeeper}
  ports: [{port: 2181}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: zookeeper}
spec:
  replicas: 3
  serviceName: zookeeper-headless
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: zookeeper}}
  template:
    metadata: {labels: {app: zookeeper}}
    spec:
      securityContext: {fsGroup: 1001}
      containers:
        - name: zookeeper
          image: localhost/zookeeper:debian
          securityContext: {runAsUser: 1001, readOnlyRootFilesystem: true}
          command: [sh, -ec]
          args:
            - |
              data=/bitnami/zookeeper/data
              mkdir -p $data
              name=$(hostname -s)
              expr ${name##*-} + 1 >$data/myid
              for server in $ZOO_SERVERS; do echo "server.${server##*::}=${server%::*};2181"; done >/tmp/zoo.cfg
              printf '%s\n' dataDir=$data clientPort=2181 tickTime=2000 initLimit=10 syncLimit=5 admin.enableServer=false \
                electionPortBindRetry=0 >>/tmp/zoo.cfg
              exec /usr/lib/jvm/default-java/bin/java -Xmx128m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC \
                -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar \
                org.apache.zookeeper.server.quorum.QuorumPeerMain /tmp/zoo.cfg
          env:
            - {name: ZOO_DATA_LOG_DIR, value: ""}
            - {name: ZOO_PORT_NUMBER, value: "2181"}
            - {name: ZOO_TICK_TIME, value: "2000"}
            - {name: ZOO_4LW_COMMANDS_WHITELIST, value: "srvr, mntr, ruok"}
            - {name: ZOO_LISTEN_ALLIPS_ENABLED, value: "no"}
            - {name: ZOO_ENABLE_AUTH, value: "no"}
            - name: ZOO_SERVERS
              value: >-
                zookeeper-0.zookeeper-headless.default.svc.cluster.local:2888:3888::1
                zookeeper-1.zookeeper-headless.default.svc.cluster.local:2888:3888::2
                zookeeper-2.zookeeper-headless.default.svc.cluster.local:2888:3888::3
          livenessProbe:
            exec: {command: [ls, /usr/lib/jvm]}  # as there, it needs that image
          readinessProbe:
            exec: {command: [sh, -c, "ls /usr/lib/jvm && echo srvr | nc 127.0.0.1 2181 | grep ^Mode"]}
            periodSeconds: 2
            timeoutSeconds: 5
          volumeMounts:
            - {name: data, mountPath: /bitnami/zookeeper}
            - {name: empty-dir, mountPath: /opt/bitnami/zookeeper/conf, subPath: app-conf-dir}
            - {name: empty-dir, mountPath: /tmp, subPath: tmp-dir}
      volumes:
        - {name: empty-dir, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 8Gi}}}
