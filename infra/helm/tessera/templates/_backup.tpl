{{/* Not empty if backups are made. Fails unless the values name a place or say no. */}}
{{- define "tessera.backsUp" -}}
{{- $backup := .Values.backup }}
{{- if ne (toString $backup.enabled) "false" }}
  {{- if not (or $backup.volumeClaim $backup.s3Url) }}
    {{- fail "backups need a place: set either backup.volumeClaim or backup.s3Url. To make none, set backup.enabled=false" }}
  {{- else if and $backup.volumeClaim $backup.s3Url }}
    {{- fail "set either backup.volumeClaim or backup.s3Url, not both" }}
  {{- else if lt (int $backup.keep) 1 }}
    {{- fail "backup.keep must be at least 1" }}
  {{- end }}
  {{- "yes" }}
{{- end }}
{{- end }}

{{- define "tessera.backupPlace" -}}
{{ .Values.backup.s3Url | default "/var/lib/tessera-backup" }}
{{- end }}

{{/* What a container needs to reach the API, the database and S3. It ends with env, so that more variables can follow. */}}
{{- define "tessera.backupEnvironment" -}}
{{- $backup := .Values.backup }}
{{- $apiKey := $backup.apiKeySecret | default .Values.secrets.platformKey | required "backups need secrets.platformKey or backup.apiKeySecret" }}
{{- if $backup.s3Url -}}
envFrom:
  - secretRef: { name: {{ required "set backup.s3Secret" $backup.s3Secret | quote }} }
{{ end -}}
env:
  - { name: TESSERA_API_URL, value: "http://{{ .Release.Name }}-control.{{ .Release.Namespace }}.svc:7880" }
  - name: TESSERA_API_KEY
    valueFrom:
      secretKeyRef: { name: {{ quote $apiKey }}, key: platform.key }
  - name: DATABASE_URL
    valueFrom:
      secretKeyRef: { name: {{ $backup.databaseSecret | default .Values.secrets.database | quote }}, key: url }
{{- end }}

{{/* For a container that runs `tessera backup all`. It ends with env too. */}}
{{- define "tessera.backupContainer" -}}
{{- $backup := .Values.backup -}}
args:
  - backup
  - all
  - {{ print "--to=" (include "tessera.backupPlace" .) | quote }}
  - --keep={{ int $backup.keep }}
  {{- range $backup.recipients }}
  - {{ print "--recipient=" . | quote }}
  {{- end }}
  {{- if $backup.recipients }}
  - --keys-dir=/etc/tessera/keys
  {{- end }}
  {{- range $backup.options }}
  - {{ quote . }}
  {{- end }}
volumeMounts:
  {{- if $backup.recipients }}
  - { name: keys, mountPath: /etc/tessera/keys }
  {{- end }}
  {{- if $backup.volumeClaim }}
  - { name: backups, mountPath: /var/lib/tessera-backup }
  {{- end }}
  {{- with .Values.control.extraVolumeMounts }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{ include "tessera.backupEnvironment" . }}
{{- end }}

{{/* For its pod. Only an encrypted backup takes the keys. */}}
{{- define "tessera.backupVolumes" -}}
{{- $volumes := list }}
{{- if .Values.backup.recipients }}
  {{- $volumes = append $volumes (dict "name" "keys" "secret" (dict "secretName" (toString .Values.secrets.keys))) }}
{{- end }}
{{- with .Values.backup.volumeClaim }}
  {{- $volumes = append $volumes (dict "name" "backups" "persistentVolumeClaim" (dict "claimName" (toString .))) }}
{{- end }}
{{- concat $volumes (.Values.control.extraVolumes | default list) | toYaml }}
{{- end }}
