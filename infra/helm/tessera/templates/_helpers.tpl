{{/* Takes the root and a component. */}}
{{- define "tessera.labels" -}}
app.kubernetes.io/name: tessera
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* Takes the root and the values of a component. */}}
{{- define "tessera.pod" -}}
automountServiceAccountToken: false
{{- /* Kubernetes would set variables such as TESSERA_MQTT_PORT, which the command line reads. */}}
enableServiceLinks: false
imagePullSecrets: {{ toJson (first .).Values.imagePullSecrets }}
nodeSelector: {{ toJson (last .).nodeSelector }}
tolerations: {{ toJson (last .).tolerations }}
securityContext:
  runAsNonRoot: true
  runAsUser: 7880
  runAsGroup: 7880
  fsGroup: 7880
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- end }}

{{/* Takes the root and the values of a component. */}}
{{- define "tessera.container" -}}
image: {{ required "set image" (first .).Values.image | quote }}
resources: {{ toJson (last .).resources }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* The same for the container of a server. */}}
{{- define "tessera.server" -}}
{{ include "tessera.container" . }}
{{- /* No liveness probe: a process ends by itself if it cannot go on, and a start may take any time. */}}
readinessProbe:
  httpGet: { path: /readyz, port: http }
  periodSeconds: 2
  timeoutSeconds: 2
{{- end }}

{{/* Takes the root and a size. */}}
{{- define "tessera.dataVolume" -}}
volumeClaimTemplates:
  {{- /* Kubernetes would add apiVersion and kind, and Argo CD would show that as a difference for ever. */}}
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      name: data
    spec:
      accessModes: [ReadWriteOnce]
      {{- with (first .).Values.storageClassName }}
      storageClassName: {{ quote . }}
      {{- end }}
      resources:
        requests: { storage: {{ quote (last .) }} }
{{- end }}

{{/* For the containers of permanent and ephemeral nodes. */}}
{{- define "tessera.nodePortsAndMounts" -}}
{{- $integrate := .Values.integrate -}}
ports:
  - { name: http, containerPort: 7881 }
  - { name: cluster, containerPort: 7882 }
  {{- if $integrate.enabled }}
  - { name: internal-mqtt, containerPort: 7884 }
  {{- end }}
  {{- range $name, $listener := .Values.listeners }}
  - { name: {{ $name }}, containerPort: {{ $listener.containerPort }} }
  {{- end }}
volumeMounts:
  - { name: data, mountPath: /var/lib/tessera }
  - { name: config, mountPath: /etc/tessera/config }
  - { name: keys, mountPath: /etc/tessera/keys }
  - { name: join, mountPath: /etc/tessera/join }
  {{- if or $integrate.enabled (include "tessera.nodesUseTls" .) }}
  - { name: internal-tls, mountPath: /etc/tessera/internal-tls }
  {{- end }}
  {{- if .Values.secrets.tls }}
  - { name: tls, mountPath: /etc/tessera/tls }
  {{- end }}
  {{- with .Values.node.extraVolumeMounts }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{/* For their pods, without the volumes for data and for joining. */}}
{{- define "tessera.nodeVolumes" -}}
{{- $integrate := .Values.integrate -}}
- { name: config, configMap: { name: {{ .Release.Name }}-node } }
- { name: keys, secret: { secretName: {{ quote .Values.secrets.keys }} } }
{{- if $integrate.enabled }}
- { name: internal-tls, secret: { secretName: {{ quote $integrate.tlsSecret }} } }
{{- else if include "tessera.nodesUseTls" . }}
- { name: internal-tls, secret: { secretName: {{ quote $integrate.tlsSecret }}, items: [{ key: ca.crt, path: ca.crt }] } }
{{- end }}
{{- with .Values.secrets.tls }}
- { name: tls, secret: { secretName: {{ quote . }} } }
{{- end }}
{{- with .Values.node.extraVolumes }}
{{- toYaml . | nindent 0 }}
{{- end }}
{{- end }}

{{/* The component to which the Services for devices lead. They leave the permanent nodes only for an ephemeral one that is ready. */}}
{{- define "tessera.devicesComponent" -}}
{{- $ephemeral := .Values.ephemeral }}
{{- $component := "node" }}
{{- if and $ephemeral.enabled $ephemeral.serveDevices }}
  {{- $component = "ephemeral" }}
  {{- $deployment := lookup "apps/v1" "Deployment" .Release.Namespace (print .Release.Name "-ephemeral") }}
  {{- range keys (.Values.listeners | default dict) }}
    {{- $service := lookup "v1" "Service" $.Release.Namespace (print $.Release.Name "-" .) }}
    {{- $present := dig "spec" "selector" "app.kubernetes.io/component" "" $service }}
    {{- if and (eq $present "node") (not (dig "status" "readyReplicas" 0 $deployment)) }}
      {{- $component = "node" }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $component }}
{{- end }}

{{/* Not empty if nodes reach the control planes at the chart's own port with TLS. */}}
{{- define "tessera.nodesUseTls" -}}
{{- $integrate := .Values.integrate }}
{{- $hasOwnPort := or $integrate.controlUrl (contains "--tls-listen" (join " " .Values.control.options)) }}
{{- if kindIs "bool" .Values.internalTls }}
  {{- if and .Values.internalTls $hasOwnPort }}
    {{- fail "internalTls cannot be true beside integrate.controlUrl, or --tls-listen in control.options" }}
  {{- end }}
  {{- ternary "yes" "" .Values.internalTls }}
{{- else if not $hasOwnPort }}
  {{- $secret := lookup "v1" "Secret" .Release.Namespace $integrate.tlsSecret }}
  {{- if or $integrate.enabled (dig "data" "ca.crt" "" $secret) }}yes{{ end }}
{{- end }}
{{- end }}

{{/* The arguments that permanent and ephemeral nodes share. In the ConfigMap, they would also reach pods that lack the files. */}}
{{- define "tessera.nodeArguments" -}}
- node
- --config=/etc/tessera/config/node.toml
{{- if include "tessera.nodesUseTls" . }}
- --control-url=https://{{ .Release.Name }}-control.{{ .Release.Namespace }}.svc:7443
- --control-ca-file=/etc/tessera/internal-tls/ca.crt
{{- end }}
{{- end }}

{{/* replicas and initCluster, as YAML. An installation with initCluster over the volumes of a former release starts all of its nodes instead. */}}
{{- define "tessera.nodeSet" -}}
{{- if and .Values.node.initCluster (ne (int .Values.node.replicas) 1) }}
  {{- fail "node.initCluster needs node.replicas=1: each pod would begin a cluster of its own" }}
{{- end }}
{{- $set := dict "replicas" .Values.node.replicas "initCluster" .Values.node.initCluster }}
{{- if and .Values.node.initCluster .Release.IsInstall }}
  {{- $claims := lookup "v1" "PersistentVolumeClaim" .Release.Namespace "" }}
  {{- $prefix := print "data-" .Release.Name "-node-" }}
  {{- range $claims.items }}
    {{- if regexMatch (print "^" (regexQuoteMeta $prefix) "[1-9][0-9]*$") .metadata.name }}
      {{- $set = dict "replicas" (trimPrefix $prefix .metadata.name | add1 | max $set.replicas) "initCluster" false }}
    {{- end }}
  {{- end }}
{{- end }}
{{- toYaml $set }}
{{- end }}

{{/* The command of a container that only waits, while this condition of the shell holds. */}}
{{- define "tessera.waitWhile" -}}
command: [sh, -c, {{ print "trap 'exit 1' TERM; while " . "; do sleep 1; done" | quote }}]
{{- end }}

{{- define "tessera.nodeDomain" -}}
{{ .Release.Name }}-node.{{ .Release.Namespace }}.svc
{{- end }}

{{/* A value as TOML. toToml would write whole numbers of a values file as 4.0. */}}
{{- define "tessera.toml" -}}
{{- if kindIs "map" . }}
  {{- printf "{ %s }" (include "tessera.tomlPairs" . | replace "\n" ", ") }}
{{- else if kindIs "slice" . }}
  {{- $items := list }}
  {{- range . }}
    {{- $items = append $items (include "tessera.toml" .) }}
  {{- end }}
  {{- printf "[%s]" (join ", " $items) }}
{{- else }}
  {{- toJson . }}
{{- end }}
{{- end }}

{{/* A map as TOML, with one line for each key. TOML has no null, so such a key is left out. */}}
{{- define "tessera.tomlPairs" -}}
{{- $pairs := list }}
{{- range $key, $value := . }}
  {{- if not (kindIs "invalid" $value) }}
    {{- $name := regexMatch "^[\\w-]+$" $key | ternary $key (toJson $key) }}
    {{- $pairs = append $pairs (printf "%s = %s" $name (include "tessera.toml" $value)) }}
  {{- end }}
{{- end }}
{{- join "\n" $pairs }}
{{- end }}
