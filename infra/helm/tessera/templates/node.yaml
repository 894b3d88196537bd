{{- /* `helm upgrade --reuse-values` passes on the values of the chart that was first installed. */}}
{{- if not .Values.integrate }}
  {{- fail "these are the values of an old chart: upgrade with --reset-then-reuse-values" }}
{{- end -}}
{{- $labels := include "tessera.labels" (list . "node") -}}
{{- $set := include "tessera.nodeSet" . | fromYaml -}}
{{- /* Kubernetes accepts a StatefulSet whose name has over 52 characters, and then cannot create its pods. */}}
{{- $lengthMax := sub 52 (len (ternary "-control" "-node" (empty .Values.secrets.platformKey))) }}
{{- if gt (len .Release.Name) $lengthMax }}
  {{- fail (printf "the name of the release may have at most %d characters" $lengthMax) }}
{{- end -}}
# It is apart from node.toml, so that another number of replicas restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-founders
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
data:
  {{- $founders := list }}
  {{- range until (max $set.replicas 1 | int) }}
    {{- $founders = append $founders (printf "%s-node-%d.%s:7882" $.Release.Name . (include "tessera.nodeDomain" $)) }}
  {{- end }}
  addresses: {{ join "," $founders | quote }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}-node
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-node
  replicas: {{ $set.replicas }}
  # After all pods were down, the first one cannot become ready alone. An update begins with the last pod even if another
  # is down, so upgrade.yaml looks first.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations:
        kubectl.kubernetes.io/default-container: node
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
      initContainers:
        # Keeps the server from starting while an operator's ConfigMap names this pod. It runs no command on the data by itself.
        - name: hold
          {{- include "tessera.container" (list . .Values.node) | nindent 10 }}
          {{- include "tessera.waitWhile" "[ -e /etc/tessera/hold/$POD_NAME ]" | nindent 10 }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          volumeMounts:
            - { name: data, mountPath: /var/lib/tessera }
            - { name: hold, mountPath: /etc/tessera/hold }
      containers:
        - name: node
          {{- include "tessera.server" (list . .Values.node) | nindent 10 }}
          args:
            {{- include "tessera.nodeArguments" . | nindent 12 }}
            - --cluster-advertise=$(POD_NAME).{{ include "tessera.nodeDomain" . }}:7882
            {{- if .Values.node.zones }}
            - --zone=$(POD_ZONE)
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - { name: TESSERA_JOIN_SECRET_FILE, value: /etc/tessera/join/secret }
            {{- if not $set.initCluster }}
            - name: TESSERA_FOUNDERS
              valueFrom:
                configMapKeyRef: { name: {{ .Release.Name }}-founders, key: addresses }
            {{- end }}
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
        - { name: hold, configMap: { name: {{ .Release.Name }}-hold, optional: true } }
        {{- include "tessera.nodeVolumes" . | nindent 8 }}
  {{- include "tessera.dataVolume" (list . .Values.node.storage) | nindent 2 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}-node
  namespace: {{ quote .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  # Three nodes vote for a key range, however many there are.
  maxUnavailable: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
