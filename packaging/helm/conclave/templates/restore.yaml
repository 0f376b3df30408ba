{{- with .Values.restore }}
{{- if and .file .zookeeperClaim }}
{{- fail "set either restore.file or restore.zookeeperClaim" }}
{{- else if or .file .zookeeperClaim }}
{{- /* Earlier releases of the chart had the value restore.engine, whose default was paxos. */}}
{{- $engine := include "conclave.engine" $ }}
{{- if not (has (.engine | default "paxos") (list "paxos" $engine)) }}
{{- fail (printf "restore.engine is %s, but the pods run %s: set consensus.engine in `configuration`" .engine $engine) }}
{{- end }}
{{- $claim := printf "data-%s-0" (include "conclave.name" $) }}
{{- if not (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim) }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "conclave.selector" $ | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
spec: {{- include "conclave.claim" $.Values.storage | nindent 2 }}
---
{{- end }}
apiVersion: batch/v1
kind: Job
metadata: {{- include "conclave.metadata" (list $ "-restore") | nindent 2 }}
spec:
  backoffLimit: 0
  {{- include "conclave.jobDeadline" $ | nindent 2 }}
  template:
    {{- include "conclave.jobPodMetadata" $ | nindent 4 }}
    spec:
      {{- include "conclave.pod" $ | nindent 6 }}
      automountServiceAccountToken: false
      restartPolicy: Never
      containers:
        - name: restore
          {{- include "conclave.container" $ | nindent 10 }}
          command: [sh, -ec]
          args:  # each incarnation has a directory of its own, so that no data is overwritten
            - |
              cd /var/lib/conclave
              rm -rf restored
              {{- if .file }}
              said=$(conclave backup restore /source/{{ .file }} --data restored --engine {{ $engine }})
              {{- else }}
              said=$(conclave migrate import --zookeeper-data /source/data --data restored --engine {{ $engine }})
              {{- end }}
              incarnation=$(echo "$said" | sed -n 's/.*conclave.cell.incarnation=//p')
              mv restored "${incarnation:?}"
              sync
              echo "$said" | sed '/^made restored/,$d' >&2
              echo "incarnation=$incarnation"
          resources: {{- toYaml $.Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/conclave}
            - {name: source, mountPath: /source, readOnly: true}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: {{ $claim }}}
        - name: source
          persistentVolumeClaim: {claimName: {{ .zookeeperClaim | default (include "conclave.backupClaim" $) | quote }}}
{{- end }}
{{- end }}
