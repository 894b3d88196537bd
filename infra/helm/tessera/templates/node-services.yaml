{{- $labels := include "tessera.labels" (list . "node") -}}
{{- $devicesComponent := include "tessera.devicesComponent" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-node
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  clusterIP: None
  # Nodes must find each other to become ready.
  publishNotReadyAddresses: true
  selector: {{- $labels | nindent 4 }}
  ports:
    - { name: http, port: 7881, targetPort: http }
    - { name: cluster, port: 7882, targetPort: cluster }
{{- range $name, $listener := .Values.listeners }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
  annotations: {{ .serviceAnnotations | default dict | toJson }}
spec:
  type: {{ .serviceType | default "ClusterIP" }}
  {{- if has .serviceType (list "LoadBalancer" "NodePort") }}
  # Keeps the addresses of devices.
  externalTrafficPolicy: Local
  {{- end }}
  selector: {{- include "tessera.labels" (list $ $devicesComponent) | nindent 4 }}
  ports:
    - { name: {{ $name }}, port: {{ .port | default .containerPort }}, targetPort: {{ $name }} }
{{- end }}
