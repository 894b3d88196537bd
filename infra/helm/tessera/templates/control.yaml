{{- $labels := include "tessera.labels" (list . "control") -}}
apiVersion: apps/v1
# Its volume keeps the first platform key. Without that file, each start would create another key.
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}-control
  labels: {{- $labels | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-control
  # A control plane can list only the clients of nodes that are connected to it. Devices do not need it.
  replicas: 1
  # Otherwise an update would not replace a pod that never becomes ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      {{- include "tessera.pod" (list . .Values.control) | nindent 6 }}
      containers:
        - name: control
          {{- include "tessera.container" (list . .Values.control) | nindent 10 }}
          args:
            - control
            - --listen=0.0.0.0:7880
            - --data-dir=/etc/tessera/keys
            - --bootstrap-platform-key-file=/var/lib/tessera/platform.key
            {{- range .Values.control.options }}
            - {{ quote . }}
            {{- end }}
          env:
            - name: DATABASE_URL
              valueFrom:
                secretKeyRef: { name: {{ quote .Values.secrets.database }}, key: url }
          ports:
            - { name: http, containerPort: 7880 }
          volumeMounts:
            - { name: data, mountPath: /var/lib/tessera }
            - { name: keys, mountPath: /etc/tessera/keys }
            {{- with .Values.control.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - { name: keys, secret: { secretName: {{ quote .Values.secrets.keys }} } }
        {{- with .Values.control.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  {{- include "tessera.dataVolume" (list . "1Gi") | nindent 2 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-control
  labels: {{- $labels | nindent 4 }}
spec:
  selector: {{- $labels | nindent 4 }}
  ports:
    - { name: http, port: 7880, targetPort: http }
