image: ""
imagePullSecrets: []
storageClassName: ""

maintenance: false
internalTls: null

secrets:
  keys: tessera-keys
  database: tessera-database
  platformKey: ""
  smtp: ""
  tls: tessera-tls
  join: tessera-join

control:
  replicas: 2
  topologyKey: kubernetes.io/hostname
  options: []
  extraVolumes: []
  extraVolumeMounts: []
  resources: {}
  nodeSelector: {}
  tolerations: []

node:
  replicas: 3
  initCluster: false
  storage: 20Gi
  topologyKey: kubernetes.io/hostname
  zones: false
  drainSeconds: 10
  options: {}
  extraVolumes: []
  extraVolumeMounts: []
  podAnnotations: {}
  resources: {}
  nodeSelector: {}
  tolerations: []

ephemeral:
  enabled: false
  serveDevices: true
  replicas: 2
  autoscaler:
    enabled: true
    replicasMax: 10
    load: 600m
  podAnnotations: {}
  resources: {}
  nodeSelector: {}
  tolerations: []

integrate:
  enabled: false
  replicas: 2
  keySecret: tessera-integration-key
  tlsSecret: tessera-internal-tls
  controlUrl: ""
  allowedNetworks: []
  networkPolicy:
    enabled: true
    extraEgress: []
  options: []
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  podAnnotations: {}
  resources: {}
  nodeSelector: {}
  tolerations: []

backup:
  enabled: false
  schedule: 30 2 * * *
  timeZone: Etc/UTC
  keep: 7
  volumeClaim: ""
  s3Url: ""
  s3Secret: ""
  recipients: []
  apiKeySecret: ""
  databaseSecret: ""
  options: []
  resources: {}
  nodeSelector: {}
  tolerations: []

listeners:
  mqtts:
    scheme: mqtts
    containerPort: 8883
    port: 8883
    serviceType: LoadBalancer
    serviceAnnotations: {}
    options: {}
