apiVersion: v1
kind: Service
metadata: {{- include "conclave.metadata" (list . "") | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "conclave.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 2181}
    {{- if .Values.tls.enabled }}
    - {name: client-tls, port: 2281}
    {{- end }}
    - {name: locks, port: 2190}
    {{- if (.Values.etcd).enabled }}
    - {name: etcd, port: 2379}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata: {{- include "conclave.metadata" (list . "-headless") | nindent 2 }}
    app.kubernetes.io/component: headless
spec:
  clusterIP: None
  publishNotReadyAddresses: true  # pods have to find each other to become ready
  selector: {{- include "conclave.selector" . | nindent 4 }}
  ports:
    - {name: peer, port: 2888}
    - {name: metrics, port: 7000}
