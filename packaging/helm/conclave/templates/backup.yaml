{{- if .Values.backup.enabled }}
{{- if not .Values.backup.claim }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {{- include "conclave.metadata" (list . "-backups") | nindent 2 }}
  annotations: {helm.sh/resource-policy: keep}
spec: {{- include "conclave.claim" .Values.backup | nindent 2 }}
---
{{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (include "conclave.backupClaim" .) }}
{{- if ne (dig "status" "phase" "" $claim) "Bound" }}
# Most storage classes bind a claim when a pod uses it. Without this Job, helm --wait would wait for the first backup.
apiVersion: batch/v1
kind: Job
{{- $suffix := printf "-bind-%s" (include "conclave.pod" . | cat (include "conclave.container" .) (include "conclave.jobPodMetadata" .) | sha256sum | trunc 6) }}
metadata: {{- include "conclave.metadata" (list . $suffix) | nindent 2 }}
spec:
  {{- include "conclave.jobDeadline" . | nindent 2 }}
  template:
    {{- include "conclave.jobPodMetadata" . | nindent 4 }}
    spec:
      {{- include "conclave.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      restartPolicy: Never
      containers:
        - name: bind
          {{- include "conclave.container" . | nindent 10 }}
          command: [test, -w, /backups]
          resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 32Mi}}
          volumeMounts:
            - {name: backups, mountPath: /backups}
      volumes:
        - name: backups
          persistentVolumeClaim: {claimName: {{ include "conclave.backupClaim" . | quote }}}
---
{{- end }}
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata: {{- include "conclave.metadata" (list . "-backup") | nindent 2 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      {{- include "conclave.jobDeadline" . | nindent 6 }}
      template:
        {{- include "conclave.jobPodMetadata" . | nindent 8 }}
        spec:
          {{- include "conclave.pod" . | nindent 10 }}
          automountServiceAccountToken: false
          restartPolicy: Never
          containers:
            - name: backup
              {{- include "conclave.container" . | nindent 14 }}
              command: [sh, -ec]
              args:
                - |
                  export CONCLAVE_AUTH="digest:super:$(head -n 1 /etc/conclave/super/password | tr -d '\r')"
                  file=/backups/$(date -u +%Y-%m-%dT%H%M%SZ).backup
                  conclave backup save "$file"
                  conclave backup verify "$file"
                  ls -t /backups/*.backup | tail -n +4 | while read -r old; do
                    find "$old" -mtime +{{ .Values.backup.keepDays }} -exec rm {} \;
                  done
              env: {{- include "conclave.access" (list . (include "conclave.name" .)) | nindent 16 }}
              resources: {{- toYaml .Values.resources | nindent 16 }}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                {{- include "conclave.secretMounts" . | nindent 16 }}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: {{ include "conclave.backupClaim" . | quote }}}
            {{- include "conclave.secretVolumes" . | nindent 12 }}
{{- end }}
