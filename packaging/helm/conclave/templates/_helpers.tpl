{{/* 44 characters leave room for the suffixes of a CronJob and its Jobs. */}}
{{- define "conclave.name" -}}
{{- $plain := ternary .Release.Name (printf "%s-conclave" .Release.Name) (contains "conclave" .Release.Name) -}}
{{- $name := .Values.name | default $plain -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,43}$" $name) -}}
{{- fail (printf "%s cannot name the cell: set `name` to at most 44 letters, digits and dashes, a letter first" $name) -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{- define "conclave.selector" -}}
app.kubernetes.io/name: conclave
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: replica
{{- end }}

{{/* Takes the root and a suffix of the name. */}}
{{- define "conclave.metadata" -}}
{{- $root := index . 0 -}}
name: {{ printf "%s%s" (include "conclave.name" $root) (index . 1) | quote }}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  app.kubernetes.io/name: conclave
  app.kubernetes.io/instance: {{ $root.Release.Name | quote }}
{{- end }}

{{/* What stands behind the name of a pod in its host name. */}}
{{- define "conclave.domain" -}}
{{ include "conclave.name" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "conclave.certificateNames" -}}
{{- $name := include "conclave.name" . -}}
{{- $service := printf "%s.%s" $name .Release.Namespace -}}
{{- $names := list (printf "*.%s" (include "conclave.domain" .)) $name $service (printf "%s.svc" $service) -}}
{{- concat $names (list (printf "%s.svc.%s" $service .Values.clusterDomain)) .Values.tls.names | toJson -}}
{{- end }}

{{- define "conclave.backupClaim" -}}
{{ .Values.backup.claim | default (printf "%s-backups" (include "conclave.name" .)) }}
{{- end }}

{{/* Takes values with a size and a class. */}}
{{- define "conclave.claim" -}}
accessModes: [ReadWriteOnce]
resources:
  requests:
    storage: {{ .size | quote }}
{{- with .class }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* What the pods of replicas and of Jobs have in common. */}}
{{- define "conclave.pod" -}}
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{- define "conclave.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* For `conclave pod run`, and for the commands that people run in the pod. Takes the root and the server's host. */}}
{{- define "conclave.access" -}}
{{- $tls := (index . 0).Values.tls.enabled -}}
- {name: CONCLAVE_SERVERS, value: {{ printf "%s:%d" (index . 1) (ternary 2281 2181 $tls) | quote }}}
{{- if $tls }}
- {name: CONCLAVE_TLS_CA, value: /etc/conclave/tls/ca.crt}
- {name: CONCLAVE_TLS_CERT, value: /etc/conclave/tls/tls.crt}
- {name: CONCLAVE_TLS_KEY, value: /etc/conclave/tls/tls.key}
{{- end }}
{{- end }}

{{- define "conclave.secretMounts" -}}
- {name: password, mountPath: /etc/conclave/super, readOnly: true}
{{- if .Values.tls.enabled }}
- {name: tls, mountPath: /etc/conclave/tls, readOnly: true}
{{- end }}
{{- end }}

{{/* Mode 0440: root's files, which the pod's fsGroup reads, whatever its user is. */}}
{{- define "conclave.secretVolumes" -}}
{{- $name := include "conclave.name" . -}}
- name: password
  secret: {secretName: {{ .Values.passwordSecret | default (printf "%s-super" $name) | quote }}, defaultMode: 288}
{{- if .Values.tls.enabled }}
- name: tls
  secret: {secretName: {{ .Values.tls.secret | default (printf "%s-tls" $name) | quote }}, defaultMode: 288}
{{- end }}
{{- end }}
