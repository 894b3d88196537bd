{{- $values := .Values.integrate }}
{{- if and $values.enabled $values.networkPolicy.enabled }}
{{- $labels := include "tessera.labels" (list . "integrate") }}
# A worker checks the addresses of targets itself. This holds even if a target takes a worker over.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}-integrate
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- $labels | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{ port: 7883 }]
  egress:
    # Where the name server is differs between clusters.
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
    {{- range $component, $port := dict "control" 7443 "node" 7884 }}
    - ports: [{ port: {{ $port }} }]
      to:
        - podSelector:
            matchLabels: {{- include "tessera.labels" (list $ $component) | nindent 14 }}
    {{- end }}
    - ports: [{ port: 443 }, { port: 1024, endPort: 65535 }]
      to:
        - ipBlock:
            cidr: 0.0.0.0/0
            except:
              - 10.0.0.0/8
              - 100.64.0.0/10
              - 168.63.129.16/32
              - 169.254.0.0/16
              - 172.16.0.0/12
              - 192.0.0.0/24
              - 192.168.0.0/16
              - 198.18.0.0/15
              - 224.0.0.0/3
        - ipBlock: { cidr: "2000::/3", except: ["2001::/23", "2002::/16"] }
    {{- range $values.allowedNetworks }}
    - to: [{ ipBlock: { cidr: {{ quote . }} } }]
    {{- end }}
    {{- with $values.networkPolicy.extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
