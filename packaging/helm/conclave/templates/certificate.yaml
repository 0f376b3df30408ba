{{- $name := include "conclave.name" . }}
{{- $names := include "conclave.certificateNames" . }}
{{- if and (not .Values.tls.enabled) (or .Values.tls.secret .Values.tls.issuer) }}
{{- fail "tls.secret and tls.issuer need tls.enabled" }}
{{- else if and .Values.tls.secret .Values.tls.issuer }}
{{- fail "set either tls.secret or tls.issuer" }}
{{- else if .Values.tls.issuer }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "conclave.metadata" (list . "") | nindent 2 }}
spec:
  secretName: {{ $name }}-tls
  issuerRef: {{ toJson .Values.tls.issuer }}
  commonName: {{ quote $name }}
  dnsNames: {{ $names }}
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256}
{{- else if and .Values.tls.enabled (not .Values.tls.secret) }}
{{- $kept := lookup "v1" "Secret" .Release.Namespace (printf "%s-tls" $name) }}
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata: {{- include "conclave.metadata" (list . "-tls") | nindent 2 }}
{{- if $kept }}
data: {{ toJson $kept.data }}
{{- else }}
{{- $authority := genCA (printf "%s authority" $name) 3650 }}
{{- $own := genSignedCert $name nil (fromJsonArray $names) 3650 $authority }}
data:
  ca.crt: {{ b64enc $authority.Cert }}
  tls.crt: {{ b64enc $own.Cert }}
  tls.key: {{ b64enc $own.Key }}
{{- end }}
{{- end }}
