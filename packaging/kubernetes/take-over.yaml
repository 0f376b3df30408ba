# A patch for the StatefulSet of Bitnami's ZooKeeper chart: its pods switch to Conclave one at a time, and keep
# their volumes, names and settings (docs/operate/containers.md). To roll back, run `kubectl rollout undo`.
spec:
  template:
    spec:
      containers:
        - name: zookeeper
          image: localhost/conclave:0.4.0
          command: [conclave, pod, take-over]
          args: null
          startupProbe: null
          livenessProbe: null
          readinessProbe:  # a server is ready once it has synchronized with the leader
            $patch: replace
            exec: {command: [sh, -c, 'echo srvr | nc 127.0.0.1 "${ZOO_PORT_NUMBER:-2181}" | grep ^Mode:']}
            periodSeconds: 2
            timeoutSeconds: 5
          volumeMounts:
            - {name: conclave-run, mountPath: /run/conclave}
      volumes:
        - name: conclave-run
          emptyDir: {medium: Memory, sizeLimit: 4Mi}
