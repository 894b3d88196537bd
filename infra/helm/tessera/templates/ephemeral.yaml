{{- /* As a default of values.yaml, these would be mixed with the operator's limits, which may be lower. */}}
{{- $resources := .Values.ephemeral.resources | default (dict "requests" (dict "cpu" "1" "memory" "1Gi")) }}
{{- $ephemeral := set (deepCopy .Values.ephemeral) "resources" $resources }}
{{- /* They would keep their devices, and the control plane would take a lost cluster for live. */}}
{{- if and $ephemeral.enabled (not .Values.maintenance) }}
{{- if .Values.node.initCluster }}
  {{- fail "ephemeral.enabled needs a cluster to join: set it after node.initCluster is false" }}
{{- end }}
{{- $labels := include "tessera.labels" (list . "ephemeral") -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-ephemeral
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  {{- if not $ephemeral.autoscaler.enabled }}
  replicas: {{ $ephemeral.replicas }}
  {{- end }}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations:
        checksum/config: {{ include (print .Template.BasePath "/node-config.yaml") . | sha256sum | quote }}
        {{- with $ephemeral.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "tessera.pod" (list . $ephemeral) | nindent 6 }}
      # A node with devices serves for 10 seconds after SIGTERM, and then disconnects them within a minute.
      terminationGracePeriodSeconds: 90
      topologySpreadConstraints:
        {{- /* Any constraint switches off the default ones, so machines are named too. */}}
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- $labels | nindent 14 }}
        {{- end }}
      # The scheduler ignores those constraints for machines without a zone.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- $labels | nindent 20 }}
      containers:
        - name: node
          {{- include "tessera.server" (list . $ephemeral) | nindent 10 }}
          args:
            {{- include "tessera.nodeArguments" . | nindent 12 }}
            - --ephemeral
            - --cluster-advertise=$(POD_IP):7882
          env:
            - name: POD_IP
              valueFrom:
                fieldRef: { fieldPath: status.podIP }
            - { name: TESSERA_JOIN_SECRET_FILE, value: /etc/tessera/join/secret }
          {{- include "tessera.nodePortsAndMounts" . | nindent 10 }}
      volumes:
        - { name: data, emptyDir: {} }
        # It joins at each start. Without the Secret, Kubernetes does not start it, and says why.
        - { name: join, secret: { secretName: {{ quote .Values.secrets.join }} } }
        {{- include "tessera.nodeVolumes" . | nindent 8 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}-ephemeral
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  maxUnavailable: 1
  # A pod that cannot join serves nobody, and must not hold up a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- $labels | nindent 6 }}
{{- if $ephemeral.autoscaler.enabled }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ .Release.Name }}-ephemeral
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: {{ .Release.Name }}-ephemeral }
  minReplicas: {{ $ephemeral.replicas }}
  maxReplicas: {{ $ephemeral.autoscaler.replicasMax }}
  metrics:
    - type: Pods
      pods:
        metric: { name: tessera_devices_load }
        target: { type: AverageValue, averageValue: {{ quote $ephemeral.autoscaler.load }} }
  behavior:
    scaleDown:
      # The devices of a node that leaves all connect again.
      policies: [{ type: Pods, value: 1, periodSeconds: 120 }]
{{- end }}
{{- end }}
