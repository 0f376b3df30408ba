apiVersion: v1
kind: ConfigMap
metadata: {{- include "conclave.metadata" (list . "") | nindent 2 }}
data:
  conclave.toml: {{ toJson .Values.configuration }}
---
# The pods record here that the cell is founded. From then on pods with empty volumes found no other.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "conclave.metadata" (list . "-founded") | nindent 2 }}
