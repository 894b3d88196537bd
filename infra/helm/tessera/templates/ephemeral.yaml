{{- if .Values.ephemeral.enabled }}
{{- if .Values.node.initCluster }}
  {{- fail "ephemeral.enabled needs a cluster to join: set it after node.initCluster is false" }}
{{- end }}
{{- $labels := include "tessera.labels" (list . "ephemeral") -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-ephemeral
  labels: {{- $labels | nindent 4 }}
spec:
  {{- if not .Values.ephemeral.autoscaler.enabled }}
  replicas: {{ .Values.ephemeral.replicas }}
  {{- end }}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations:
        checksum/config: {{ include (print .Template.BasePath "/node-config.yaml") . | sha256sum | quote }}
        {{- with .Values.ephemeral.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "tessera.pod" (list . .Values.ephemeral) | nindent 6 }}
      # A node with devices serves for 10 seconds after SIGTERM, and then disconnects them within a minute.
      terminationGracePeriodSeconds: 90
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- $labels | nindent 14 }}
      containers:
        - name: node
          {{- include "tessera.container" (list . .Values.ephemeral) | nindent 10 }}
          args:
            - node
            - --config=/etc/tessera/config/node.toml
            - --ephemeral
            - --cluster-advertise=$(POD_IP):7882
          env:
            - name: POD_IP
              valueFrom:
                fieldRef: { fieldPath: status.podIP }
          {{- include "tessera.nodePortsAndMounts" . | nindent 10 }}
      volumes:
        - { name: data, emptyDir: {} }
        {{- include "tessera.nodeVolumes" . | nindent 8 }}
{{- if .Values.ephemeral.autoscaler.enabled }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ .Release.Name }}-ephemeral
  labels: {{- $labels | nindent 4 }}
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: {{ .Release.Name }}-ephemeral }
  minReplicas: {{ .Values.ephemeral.replicas }}
  maxReplicas: {{ .Values.ephemeral.autoscaler.replicasMax }}
  metrics:
    - type: Pods
      pods:
        metric: { name: tessera_devices_load }
        target: { type: AverageValue, averageValue: {{ quote .Values.ephemeral.autoscaler.load }} }
  behavior:
    scaleDown:
      # The devices of a node that leaves all connect again.
      policies: [{ type: Pods, value: 1, periodSeconds: 120 }]
{{- end }}
{{- end }}
