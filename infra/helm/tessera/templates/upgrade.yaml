{{- /* The values of 0.5.0 have no upgrade, and `helm upgrade --reuse-values` passes them on. */}}
{{- $upgrade := .Values.upgrade | default dict }}
{{- $isForced := dig "force" false $upgrade }}
{{- $backsUp := and (eq (include "tessera.backsUp" .) "yes") (dig "backup" true $upgrade) }}
{{- if and (not .Values.maintenance) (or $backsUp (not $isForced)) }}
{{- $labels := include "tessera.labels" (list . "upgrade") }}
{{- $placed := $backsUp | ternary .Values.backup .Values.control }}
{{- $script := .Files.Get "files/before-upgrade" }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* A Job cannot be changed, so under one name a tool that knows no hooks could not apply it a second time. */}}
  name: {{ .Release.Name }}-upgrade-{{ list .Values .Chart.Version $script | toJson | sha256sum | trunc 6 }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
  annotations:
    # Argo CD runs it before each sync, also the first.
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 72000
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      {{- include "tessera.pod" (list . $placed) | nindent 6 }}
      restartPolicy: Never
      {{- if and $backsUp .Values.backup.volumeClaim }}
      # Only one machine may be able to mount the volume, and the pod for restoring ends only after this one.
      affinity:
        podAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "tessera.labels" (list . "restore") | nindent 20 }}
      {{- end }}
      containers:
        - name: upgrade
          {{- include "tessera.container" (list . $placed) | nindent 10 }}
          command:
            - bash
            - -c
            - | {{- $script | nindent 14 }}
            - before-upgrade
          {{- if $backsUp }}
          {{- include "tessera.backupContainer" . | nindent 10 }}
          {{- else }}
          env:
          {{- end }}
            - { name: POD_PREFIX, value: "{{ .Release.Name }}-node-" }
            - { name: DOMAIN, value: {{ include "tessera.nodeDomain" . | quote }} }
            - { name: REPLICAS, value: {{ int .Values.node.replicas | quote }} }
            - { name: WAIT_SECONDS, value: {{ dig "waitSeconds" 240 $upgrade | int | quote }} }
            - { name: FORCE, value: {{ $isForced | ternary "true" "false" | quote }} }
      {{- if $backsUp }}
      volumes: {{- include "tessera.backupVolumes" . | nindent 8 }}
      {{- end }}
{{- end }}
