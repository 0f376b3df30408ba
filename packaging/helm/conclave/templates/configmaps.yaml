apiVersion: v1
kind: ConfigMap
metadata: {{- include "conclave.metadata" (list . "") | nindent 2 }}
data:
  conclave.toml: {{ toJson .Values.configuration }}
---
# The pods record here that the cell exists, so that pods with empty volumes do not bootstrap a second one.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "conclave.metadata" (list . "-founded") | nindent 2 }}
{{- with (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-founded" (include "conclave.name" .))).data }}
data: {{ toJson . }}  # `helm upgrade --force-replace` would remove the record otherwise
{{- end }}
