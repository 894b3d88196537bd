{{- $backup := .Values.backup }}
{{- if include "tessera.backsUp" . }}
{{- $labels := include "tessera.labels" (list . "backup") }}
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
              {{- include "tessera.backupContainer" . | nindent 14 }}
          volumes: {{- include "tessera.backupVolumes" . | nindent 12 }}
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
          {{- include "tessera.backupEnvironment" . | nindent 10 }}
            - { name: BACKUPS, value: {{ include "tessera.backupPlace" . | quote }} }
            - { name: TESSERA_KEYS_DIR, value: /etc/tessera/keys }
          volumeMounts:
            - { name: memory, mountPath: /tmp }
            - { name: keys, mountPath: /etc/tessera/keys }
            {{- if $backup.volumeClaim }}
            - { name: backups, mountPath: /var/lib/tessera-backup, readOnly: true }
            {{- end }}
            {{- with .Values.control.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        # For the private key, which must reach no disk.
        - { name: memory, emptyDir: { medium: Memory } }
        # A restore compares them with the backup. If they are lost, this pod gets them out of it.
        - { name: keys, secret: { secretName: {{ quote .Values.secrets.keys }}, optional: true } }
        {{- with $backup.volumeClaim }}
        - { name: backups, persistentVolumeClaim: { claimName: {{ quote . }} } }
        {{- end }}
        {{- with .Values.control.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
{{- end }}
