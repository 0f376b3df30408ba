{{- if and (hasKey .Values "enabled") (not .Values.enabled) }}
{{- fail "enabled=false has an effect only as the `condition` of a parent chart's dependency" }}
{{- end }}
{{- $name := include "conclave.name" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "conclave.metadata" (list . "") | nindent 2 }}
  annotations: {conclave/replicas: {{ include "conclave.wantedReplicas" . | quote }}}
spec:
  replicas: {{ include "conclave.replicas" . }}
  serviceName: {{ $name }}-headless
  podManagementPolicy: Parallel  # no pod is ready before a majority runs
  selector:
    matchLabels: {{- include "conclave.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "conclave.selector" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      {{- $checksum := dict "checksum/configuration" (sha256sum .Values.configuration) }}
      annotations: {{- merge $checksum .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      {{- include "conclave.pod" . | nindent 6 }}
      serviceAccountName: {{ quote $name }}
      terminationGracePeriodSeconds: {{ add .Values.stopTimeoutSeconds 15 }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{ toJson . }}
      {{- end }}
      {{- $others := dict "matchLabels" (include "conclave.selector" . | fromYaml) }}
      {{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $others }}
      {{- if .Values.affinity }}
      affinity: {{ toJson .Values.affinity }}
      {{- else if eq .Values.spread "required" }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution: {{- list $apart | toYaml | nindent 12 }}
      {{- else if eq .Values.spread "preferred" }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {{- toYaml $apart | nindent 16 }}
      {{- end }}
      containers:
        - name: conclave
          {{- include "conclave.container" . | nindent 10 }}
          args:
            - pod
            - run
            - --stateful-set={{ $name }}
            - --name=$(POD_NAME)
            - --hosts={{ $name }}-{}.{{ include "conclave.domain" . }}
            - --cell={{ $name }}
            - --voters={{ .Values.voters }}
            - --config=/etc/conclave/settings/conclave.toml
            - --password-file=/etc/conclave/super/password
            - --stop-timeout={{ .Values.stopTimeoutSeconds }}
            {{- if (.Values.etcd).enabled }}
            - --etcd
            {{- end }}
            {{- with .Values.incarnation }}
            - --incarnation={{ . }}
            - --data=/var/lib/conclave/{{ . }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- include "conclave.access" (list . (printf "$(POD_NAME).%s" (include "conclave.domain" .))) | nindent 12 }}
          ports:
            - {name: client, containerPort: 2181}
            {{- if .Values.tls.enabled }}
            - {name: client-tls, containerPort: 2281}
            {{- end }}
            - {name: locks, containerPort: 2190}
            - {name: locks-udp, containerPort: 2190, protocol: UDP}
            {{- if (.Values.etcd).enabled }}
            - {name: etcd, containerPort: 2379}
            {{- end }}
            - {name: peer, containerPort: 2888}
            - {name: metrics, containerPort: 7000}
          startupProbe:  # a server answers when it has read its journal
            exec: {command: [conclave, pod, alive]}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 900
          livenessProbe:
            exec: {command: [conclave, pod, alive]}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            exec: {command: [conclave, pod, ready]}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/conclave}
            - {name: run, mountPath: /run/conclave}
            - {name: settings, mountPath: /etc/conclave/settings, readOnly: true}
            {{- include "conclave.secretMounts" . | nindent 12 }}
            {{- range $i, $secret := .Values.secrets }}
            - {name: secret-{{ $i }}, mountPath: /etc/conclave/files/{{ $secret }}, readOnly: true}
            {{- end }}
      volumes:
        - name: run
          emptyDir: {medium: Memory, sizeLimit: 4Mi}
        - name: settings
          configMap: {name: {{ quote $name }}}
        {{- include "conclave.secretVolumes" . | nindent 8 }}
        {{- range $i, $secret := .Values.secrets }}
        - name: secret-{{ $i }}
          secret: {secretName: {{ quote $secret }}, defaultMode: 288}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec: {{- include "conclave.claim" .Values.storage | nindent 8 }}
