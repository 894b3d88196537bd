{{- $backup := .Values.backup }}
{{- if $backup.enabled }}
{{- $labels := include "tessera.labels" (list . "backup") }}
{{- if eq (empty $backup.volumeClaim) (empty $backup.s3Url) }}
  {{- fail "set either backup.volumeClaim or backup.s3Url" }}
{{- end }}
{{- if lt (int $backup.keep) 1 }}
  {{- fail "backup.keep must be at least 1" }}
{{- end }}
{{- $apiKey := $backup.apiKeySecret | default .Values.secrets.platformKey | required "backups need secrets.platformKey or backup.apiKeySecret" }}
{{- $place := $backup.s3Url | default "/var/lib/tessera-backup" }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  schedule: {{ quote $backup.schedule }}
  timeZone: {{ quote $backup.timeZone }}
  concurrencyPolicy: Forbid
  {{- if .Values.maintenance }}
  # A backup of empty nodes would become the newest.
  suspend: true
  {{- end }}
  jobTemplate:
    spec:
      backoffLimit: 1
      # A backup that hangs would hold up all later ones.
      activeDeadlineSeconds: 72000
      template:
        metadata:
          labels: {{- $labels | nindent 12 }}
        spec:
          {{- include "tessera.pod" (list . $backup) | nindent 10 }}
          restartPolicy: Never
          containers:
            - name: backup
              {{- include "tessera.container" (list . $backup) | nindent 14 }}
              args:
                - backup
                - all
                - --api-url=http://{{ .Release.Name }}-control.{{ .Release.Namespace }}.svc:7880
                - --api-key-file=/etc/tessera/api-key/platform.key
                - {{ print "--to=" $place | quote }}
                - --keep={{ int $backup.keep }}
                {{- range $backup.recipients }}
                - {{ print "--recipient=" . | quote }}
                {{- end }}
                {{- range $backup.options }}
                - {{ quote . }}
                {{- end }}
              env:
                - name: DATABASE_URL
                  valueFrom:
                    secretKeyRef: { name: {{ $backup.databaseSecret | default .Values.secrets.database | quote }}, key: url }
              {{- if $backup.s3Url }}
              envFrom:
                - secretRef: { name: {{ required "set backup.s3Secret" $backup.s3Secret | quote }} }
              {{- end }}
              volumeMounts:
                - { name: api-key, mountPath: /etc/tessera/api-key }
                {{- if $backup.volumeClaim }}
                - { name: backups, mountPath: /var/lib/tessera-backup }
                {{- end }}
                {{- with .Values.control.extraVolumeMounts }}
                {{- toYaml . | nindent 16 }}
                {{- end }}
          volumes:
            - { name: api-key, secret: { secretName: {{ quote $apiKey }} } }
            {{- with $backup.volumeClaim }}
            - { name: backups, persistentVolumeClaim: { claimName: {{ quote . }} } }
            {{- end }}
            {{- with .Values.control.extraVolumes }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
{{- if .Values.maintenance }}
{{- $labels := include "tessera.labels" (list . "restore") }}
---
# It only waits. An operator runs `tessera restore` in it, so no upgrade can restore anything.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-restore
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  # Only one machine may be able to mount the volume.
  strategy: { type: Recreate }
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      {{- include "tessera.pod" (list . $backup) | nindent 6 }}
      containers:
        - name: restore
          {{- include "tessera.container" (list . $backup) | nindent 10 }}
          {{- include "tessera.waitWhile" "true" | nindent 10 }}
          env:
            - { name: BACKUPS, value: {{ quote $place }} }
            - { name: TESSERA_API_URL, value: "http://{{ .Release.Name }}-control.{{ .Release.Namespace }}.svc:7880" }
            - name: TESSERA_API_KEY
              valueFrom:
                secretKeyRef: { name: {{ quote $apiKey }}, key: platform.key }
            - name: DATABASE_URL
              valueFrom:
                secretKeyRef: { name: {{ $backup.databaseSecret | default .Values.secrets.database | quote }}, key: url }
          {{- if $backup.s3Url }}
          envFrom:
            - secretRef: { name: {{ quote $backup.s3Secret }} }
          {{- end }}
          volumeMounts:
            - { name: memory, mountPath: /tmp }
            {{- if $backup.volumeClaim }}
            - { name: backups, mountPath: /var/lib/tessera-backup, readOnly: true }
            {{- end }}
            {{- with .Values.control.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        # For the private key, which must reach no disk.
        - { name: memory, emptyDir: { medium: Memory } }
        {{- with $backup.volumeClaim }}
        - { name: backups, persistentVolumeClaim: { claimName: {{ quote . }} } }
        {{- end }}
        {{- with .Values.control.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
{{- end }}
