# A patch for the StatefulSet of Bitnami's ZooKeeper chart: its pods become servers of Conclave, one after the other,
# with the volumes, names and settings that they have (docs/operate/containers.md). `kubectl rollout undo` goes back.
spec:
  template:
    spec:
      containers:
        - name: zookeeper
          image: localhost/conclave:0.2.0
          command: [conclave, pod, take-over]
          args: null
          startupProbe: null
          livenessProbe: null
          readinessProbe:  # it serves when it has the leader's tree
            $patch: replace
            exec: {command: [sh, -c, 'echo srvr | nc 127.0.0.1 "${ZOO_PORT_NUMBER:-2181}" | grep ^Mode:']}
            periodSeconds: 2
            timeoutSeconds: 5
          volumeMounts:
            - {name: conclave-run, mountPath: /run/conclave}
      volumes:
        - name: conclave-run
          emptyDir: {medium: Memory, sizeLimit: 4Mi}
