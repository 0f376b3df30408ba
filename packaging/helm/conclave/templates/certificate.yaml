{{- $name := include "conclave.name" . }}
{{- $names := include "conclave.certificateNames" . }}
{{- $hosts := list }}
{{- $addresses := list }}
{{- range fromJsonArray $names }}
  {{- if regexMatch `^([0-9]+(\.[0-9]+){3}|[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:]*)$` . }}
    {{- $addresses = append $addresses . }}
  {{- else }}
    {{- $hosts = append $hosts . }}
  {{- end }}
{{- end }}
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
  dnsNames: {{ toJson $hosts }}
  {{- with $addresses }}
  ipAddresses: {{ toJson . }}
  {{- end }}
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256}
{{- else if and .Values.tls.enabled (not .Values.tls.secret) }}
{{- $kept := lookup "v1" "Secret" .Release.Namespace (printf "%s-tls" $name) }}
{{- $keptAuthority := lookup "v1" "Secret" .Release.Namespace (printf "%s-authority" $name) }}
{{- $data := $kept.data }}
{{- $authorityData := $keptAuthority.data }}
{{- if and $kept (not $keptAuthority) }}
  {{- /* Earlier releases of the chart did not keep the CA's key. */}}
  {{- $certificate := regexReplaceAll `-----[A-Z ]+-----|\s` (get $data "tls.crt" | b64dec) "" | b64dec }}
  {{- range fromJsonArray $names }}
    {{- if not (contains (printf "\x82%c%s" (len .) .) $certificate) }}
      {{- fail (printf "the certificate lacks the name %s, and the key of its CA was not kept. Use tls.secret, or delete the Secret %s-tls to get a new CA, which clients must then trust" . $name) }}
    {{- end }}
  {{- end }}
{{- else if ne $names (dig "metadata" "annotations" "conclave/names" "" $kept) }}
  {{- if not $keptAuthority }}
    {{- $new := genCA (printf "%s authority" $name) 3650 }}
    {{- $authorityData = dict "ca.crt" (b64enc $new.Cert) "ca.key" (b64enc $new.Key) }}
  {{- end }}
  {{- $authority := buildCustomCert (get $authorityData "ca.crt") (get $authorityData "ca.key") }}
  {{- $own := genSignedCert $name $addresses $hosts 3650 $authority }}
  {{- $data = dict "ca.crt" (b64enc $authority.Cert) "tls.crt" (b64enc $own.Cert) "tls.key" (b64enc $own.Key) }}
{{- end }}
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata: {{- include "conclave.metadata" (list . "-tls") | nindent 2 }}
  annotations: {conclave/names: {{ quote $names }}}
data: {{ toJson $data }}
{{- with $authorityData }}
---
# No pod mounts this. It signs a new certificate when tls.names changes.
apiVersion: v1
kind: Secret
metadata: {{- include "conclave.metadata" (list $ "-authority") | nindent 2 }}
data: {{ toJson . }}
{{- end }}
{{- end }}
