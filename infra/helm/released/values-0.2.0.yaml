image: ""
imagePullSecrets: []
storageClassName: ""

secrets:
  keys: tessera-keys
  database: tessera-database
  tls: tessera-tls
  join: tessera-join

control:
  options: []
  resources: {}
  nodeSelector: {}
  tolerations: []

node:
  replicas: 3
  initCluster: false
  storage: 20Gi
  topologyKey: kubernetes.io/hostname
  drainSeconds: 10
  options: {}
  podAnnotations: {}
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
