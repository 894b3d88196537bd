{{- $labels := include "tessera.labels" (list . "node") -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}-node
  labels: {{- $labels | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-node
  replicas: {{ .Values.node.replicas }}
  # After all pods were down, the first one cannot become ready alone. Updates still take one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations:
        checksum/config: {{ include (print .Template.BasePath "/node-config.yaml") . | sha256sum | quote }}
        {{- with .Values.node.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "tessera.pod" (list . .Values.node) | nindent 6 }}
      terminationGracePeriodSeconds: {{ add .Values.node.drainSeconds 60 }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: {{ .Values.node.topologyKey }}
              labelSelector:
                matchLabels: {{- $labels | nindent 18 }}
      {{- if .Values.node.zones }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{- $labels | nindent 14 }}
      {{- end }}
      containers:
        - name: node
          {{- include "tessera.server" (list . .Values.node) | nindent 10 }}
          args:
            - node
            - --config=/etc/tessera/config/node.toml
            - --cluster-advertise=$(POD_NAME).{{ include "tessera.nodeDomain" . }}:7882
            {{- if .Values.node.zones }}
            - --zone=$(POD_ZONE)
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            {{- if .Values.node.zones }}
            - name: POD_ZONE
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
            {{- end }}
          {{- include "tessera.nodePortsAndMounts" . | nindent 10 }}
          {{- with .Values.node.drainSeconds }}
          lifecycle:
            preStop:
              sleep: { seconds: {{ . }} }
          {{- end }}
      volumes:
        - { name: join, secret: { secretName: {{ quote .Values.secrets.join }}, optional: true } }
        {{- include "tessera.nodeVolumes" . | nindent 8 }}
  {{- include "tessera.dataVolume" (list . .Values.node.storage) | nindent 2 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}-node
  labels: {{- $labels | nindent 4 }}
spec:
  # Three nodes vote for a key range, however many there are.
  maxUnavailable: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
