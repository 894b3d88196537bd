apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-node
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "tessera.labels" (list . "node") | nindent 4 }}
data:
  node.toml: |
    data-dir = "/var/lib/tessera"
    control-url = "http://{{ .Release.Name }}-control.{{ .Release.Namespace }}.svc:7880"
    push-key-file = "/etc/tessera/keys/push.key"
    server-key-file = "/etc/tessera/keys/server.key"
    admin-listen = "0.0.0.0:7881"
    cluster-listen = "0.0.0.0:7882"
    {{- if .Values.secrets.tls }}
    tls-certificate-file = "/etc/tessera/tls/tls.crt"
    tls-key-file = "/etc/tessera/tls/tls.key"
    {{- end }}
    {{- if (include "tessera.nodeSet" . | fromYaml).initCluster }}
    init-cluster = true
    {{- else }}
    {{- /* Always the first three, so that another number of replicas restarts no pod. */}}
    join = [
      {{- range until 3 }}
      "{{ $.Release.Name }}-node-{{ . }}.{{ include "tessera.nodeDomain" $ }}:7882",
      {{- end }}
    ]
    join-token-file = "/etc/tessera/join/token"
    {{- end }}
    {{- with .Values.node.options }}
    {{- include "tessera.tomlPairs" . | nindent 4 }}
    {{- end }}
    {{- range .Values.listeners }}

    [[listener]]
    on = "{{ required "a listener needs scheme" .scheme }}://0.0.0.0:{{ required "a listener needs containerPort" .containerPort }}"
    {{- with .options }}
    {{- include "tessera.tomlPairs" . | nindent 4 }}
    {{- end }}
    {{- end }}
    {{- if .Values.integrate.enabled }}

    [[listener]]
    on = "mqtts://0.0.0.0:7884"
    certificates = [{ certificate-file = "/etc/tessera/internal-tls/tls.crt", key-file = "/etc/tessera/internal-tls/tls.key" }]
    {{- end }}
