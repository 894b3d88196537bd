{{- $values := .Values.integrate }}
{{- if $values.enabled }}
{{- $labels := include "tessera.labels" (list . "integrate") }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-integrate
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  replicas: {{ $values.replicas }}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations: {{ $values.podAnnotations | default dict | toJson }}
    spec:
      {{- include "tessera.pod" (list . $values) | nindent 6 }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- $labels | nindent 14 }}
      containers:
        - name: integrate
          {{- include "tessera.server" (list . $values) | nindent 10 }}
          args:
            - integrate
            - --admin-listen=0.0.0.0:7883
            - --key-file=/etc/tessera/integration/integration.key
            {{- with $values.controlUrl }}
            - {{ print "--control-url=" . | quote }}
            {{- else }}
            - --control-url=https://{{ .Release.Name }}-control.{{ .Release.Namespace }}.svc:7443
            - --control-ca-file=/etc/tessera/internal-tls/ca.crt
            {{- end }}
            - --mqtt-url=mqtts://{{ .Release.Name }}-internal-mqtt.{{ .Release.Namespace }}.svc:7884
            - --mqtt-ca-file=/etc/tessera/internal-tls/ca.crt
            {{- range $values.allowedNetworks }}
            - {{ print "--egress-allow=" . | quote }}
            {{- end }}
            {{- range $values.options }}
            - {{ quote . }}
            {{- end }}
          env: {{ $values.extraEnv | default list | toJson }}
          ports:
            - { name: http, containerPort: 7883 }
          volumeMounts:
            - { name: integration, mountPath: /etc/tessera/integration }
            - { name: internal-tls, mountPath: /etc/tessera/internal-tls }
            {{- with $values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - { name: integration, secret: { secretName: {{ quote $values.keySecret }} } }
        - { name: internal-tls, secret: { secretName: {{ quote $values.tlsSecret }}, items: [{ key: ca.crt, path: ca.crt }] } }
        {{- with $values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}-integrate
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
---
# Workers have a port of their own: those for devices may demand client certificates or the PROXY protocol.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-internal-mqtt
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "tessera.labels" (list . "node") | nindent 4 }}
spec:
  selector: {{- include "tessera.labels" (list . "node") | nindent 4 }}
  ports:
    - { name: mqtts, port: 7884, targetPort: internal-mqtt }
{{- end }}
