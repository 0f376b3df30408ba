{{/* 44 characters leave room for the suffixes of a CronJob and its Jobs. */}}
{{- define "conclave.name" -}}
{{- $plain := ternary .Release.Name (printf "%s-conclave" .Release.Name) (contains "conclave" .Release.Name) -}}
{{- $name := .Values.name | default $plain -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,43}$" $name) -}}
{{- fail (printf "%s is not a valid cell name: set `name` to at most 44 letters, digits and dashes, starting with a letter" $name) -}}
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
{{- with concat (.Values.image.pullSecrets | default list) ((.Values.global).imagePullSecrets | default list) }}
imagePullSecrets:
  {{- range . }}
  - name: {{ if kindIs "map" . }}{{ quote .name }}{{ else }}{{ quote . }}{{ end }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* With `--reuse-values` an upgrade does not get the defaults of values that are newer than the release. */}}
{{- define "conclave.jobDeadline" -}}
activeDeadlineSeconds: {{ (.Values.jobs).deadlineSeconds | default 21600 | int64 }}
{{- end }}

{{- define "conclave.jobPodMetadata" -}}
{{- $annotations := mergeOverwrite (dict) (.Values.podAnnotations | default dict) ((.Values.jobs).podAnnotations | default dict) -}}
metadata: {{ ternary (dict) (dict "annotations" $annotations) (empty $annotations) | toJson }}
{{- end }}

{{/* The size that the values ask for. */}}
{{- define "conclave.wantedReplicas" -}}
{{ if or .Values.restore.file .Values.restore.zookeeperClaim }}0{{ else }}{{ .Values.replicas }}{{ end }}
{{- end }}

{{/* While that is unchanged, a size from `kubectl scale` is kept: Helm 4 refuses to overwrite it. */}}
{{- define "conclave.replicas" -}}
{{- $wanted := include "conclave.wantedReplicas" . -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "conclave.name" .) -}}
{{ if eq $wanted (dig "metadata" "annotations" "conclave/replicas" "" $live) }}{{ $live.spec.replicas }}{{ else }}{{ $wanted }}{{ end }}
{{- end }}

{{/* consensus.engine of `configuration`. No other setting is called engine. */}}
{{- define "conclave.engine" -}}
{{- $settings := regexReplaceAll "#.*" .Values.configuration "" | lower -}}
{{ regexFind `\bengine["']?\s*=\s*["']+(paxos|raft|zab)` $settings | regexFind "[a-z]+$" | default "paxos" }}
{{- end }}

{{- define "conclave.container" -}}
{{- $repository := .Values.image.repository }}
{{- with (.Values.global).imageRegistry }}
{{- $repository = printf "%s/%s" (trimSuffix "/" .) (regexReplaceAll "^(localhost|[^/]*[.:][^/]*)/" $repository "") }}
{{- end -}}
image: {{ printf "%s:%s" $repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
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
