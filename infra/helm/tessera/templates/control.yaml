{{- $labels := include "tessera.labels" (list . "control") -}}
{{- $platformKey := .Values.secrets.platformKey -}}
{{- $integrate := .Values.integrate -}}
{{- $hasWorkersPort := and $integrate.enabled (not $integrate.controlUrl) -}}
{{- if and $hasWorkersPort (contains "--tls-listen" (join " " .Values.control.options)) }}
  {{- fail "control.options has --tls-listen: set integrate.controlUrl to its address" }}
{{- end -}}
{{- $hasTlsPort := or $hasWorkersPort (include "tessera.nodesUseTls" .) -}}
apiVersion: apps/v1
# Without the Secret, a volume must keep the first platform key. Otherwise each start would create another one.
kind: {{ if $platformKey }}Deployment{{ else }}StatefulSet{{ end }}
metadata:
  name: {{ .Release.Name }}-control
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  replicas: {{ .Values.control.replicas }}
  {{- if $platformKey }}
  # A further pod could find no free connection to the database.
  strategy:
    rollingUpdate: { maxSurge: 0, maxUnavailable: 1 }
  {{- else }}
  serviceName: {{ .Release.Name }}-control
  # Otherwise an update would not replace a pod that never becomes ready.
  podManagementPolicy: Parallel
  {{- end }}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      {{- include "tessera.pod" (list . .Values.control) | nindent 6 }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ .Values.control.topologyKey | quote }}
                labelSelector:
                  matchLabels: {{- $labels | nindent 20 }}
      containers:
        - name: control
          {{- include "tessera.server" (list . .Values.control) | nindent 10 }}
          # It serves on until the Service has taken it out.
          lifecycle:
            preStop: { sleep: { seconds: 5 } }
          args:
            - control
            - --listen=0.0.0.0:7880
            - --data-dir=/etc/tessera/keys
            - --bootstrap-platform-key-file=/var/lib/tessera/platform.key
            {{- if $integrate.enabled }}
            - --integration-key-file=/etc/tessera/integration/integration.key
            {{- range $integrate.allowedNetworks }}
            - {{ print "--egress-allow=" . | quote }}
            {{- end }}
            {{- end }}
            {{- if $hasTlsPort }}
            - --tls-listen=0.0.0.0:7443
            - --tls-certificate-file=/etc/tessera/internal-tls/tls.crt
            - --tls-key-file=/etc/tessera/internal-tls/tls.key
            {{- end }}
            {{- range .Values.control.options }}
            - {{ quote . }}
            {{- end }}
          env:
            - name: DATABASE_URL
              valueFrom:
                secretKeyRef: { name: {{ quote .Values.secrets.database }}, key: url }
            {{- with .Values.secrets.smtp }}
            - name: TESSERA_SMTP_URL
              valueFrom:
                secretKeyRef: { name: {{ quote . }}, key: url }
            {{- end }}
          ports:
            - { name: http, containerPort: 7880 }
            {{- if $hasTlsPort }}
            - { name: https, containerPort: 7443 }
            {{- end }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/tessera }
            - { name: keys, mountPath: /etc/tessera/keys }
            {{- if $integrate.enabled }}
            - { name: integration, mountPath: /etc/tessera/integration }
            {{- end }}
            {{- if or $integrate.enabled $hasTlsPort }}
            - { name: internal-tls, mountPath: /etc/tessera/internal-tls }
            {{- end }}
            {{- with .Values.control.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        {{- with $platformKey }}
        - { name: data, secret: { secretName: {{ quote . }}, items: [{ key: platform.key, path: platform.key }] } }
        {{- end }}
        - { name: keys, secret: { secretName: {{ quote .Values.secrets.keys }} } }
        {{- if $integrate.enabled }}
        - { name: integration, secret: { secretName: {{ quote $integrate.keySecret }} } }
        {{- end }}
        {{- if or $integrate.enabled $hasTlsPort }}
        - { name: internal-tls, secret: { secretName: {{ quote $integrate.tlsSecret }} } }
        {{- end }}
        {{- with .Values.control.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  {{- if not $platformKey }}
  {{- include "tessera.dataVolume" (list . "1Gi") | nindent 2 }}
  {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}-control
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-control
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  selector: {{- $labels | nindent 4 }}
  ports:
    - { name: http, port: 7880, targetPort: http }
    {{- if $hasTlsPort }}
    - { name: https, port: 7443, targetPort: https }
    {{- end }}
