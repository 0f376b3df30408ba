{{- if not .Values.passwordSecret }}
{{- $kept := lookup "v1" "Secret" .Release.Namespace (printf "%s-super" (include "conclave.name" .)) }}
apiVersion: v1
kind: Secret
metadata: {{- include "conclave.metadata" (list . "-super") | nindent 2 }}
data:
  password: {{ dig "data" "password" (randAlphaNum 32 | b64enc) $kept | quote }}
{{- end }}
