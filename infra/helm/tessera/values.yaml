# Required: an image that was built from infra/packages/Containerfile, with its tag or digest.
image: ""
imagePullSecrets: []
# Empty: the default class.
storageClassName: ""

# For a recovery: a pod for restoring runs, ephemeral nodes stop, and upgrades neither wait nor back up. No node restarts, and no
# data changes.
maintenance: false
# Whether nodes reach the control planes over TLS, with the certificate in integrate.tlsSecret. null: if Helm finds that Secret.
# Tools that use `helm template` cannot look for it, so set true there. With integrate.enabled, null means true.
internalTls: null

# What a hook does before each upgrade. If it fails, nothing is changed.
upgrade:
  # How long it waits until a node can be stopped safely. Keep it below the --timeout of Helm.
  waitSeconds: 240
  # Does not wait. If a node is down, the upgrade then stops a second one, and the cluster with it.
  force: false
  # Makes a backup if the image has another release than the nodes, unless backups are off.
  backup: true

# The names of Secrets that you create.
secrets:
  # Has push.key and server.key.
  keys: tessera-keys
  # Has url, the address of PostgreSQL.
  database: tessera-database
  # Has platform.key, the first API key, from `tessera api-key generate`. If it is empty, each control plane gets a
  # volume, and creates a key of its own there.
  platformKey: ""
  # Has url, the address of an SMTP server, such as smtps://USER:PASSWORD@HOST. If it is empty, no mail is sent.
  smtp: ""
  # Has tls.crt and tls.key for devices. Leave it empty if no listener uses TLS.
  tls: tessera-tls
  # Has secret, with which nodes join. In its place it may have token, from `tessera cluster token`.
  join: tessera-join

control:
  # Each one serves every request, so one may fail.
  replicas: 2
  # If possible, no two run where this label has the same value.
  topologyKey: kubernetes.io/hostname
  # Further options of `tessera control`, for example --log-format=json. People can sign in only with --public-url. Behind
  # an ingress, add --trusted-proxy.
  options: []
  # Further volumes of the pod and their mounts, for example for the certificate authority of PostgreSQL.
  extraVolumes: []
  extraVolumeMounts: []
  resources: {}
  nodeSelector: {}
  tolerations: []

node:
  # Three or more begin their cluster by themselves, if the Secret for joining has secret.
  replicas: 3
  # Lets an empty volume begin a new cluster without any check. Set it for one installation only, with replicas: 1.
  initCluster: false
  storage: 20Gi
  # No two nodes run where this label has the same value.
  topologyKey: kubernetes.io/hostname
  # Spreads the nodes evenly over zones, and tells each its zone. Needs Kubernetes 1.35, which copies the label
  # topology.kubernetes.io/zone from a machine to its pods. Without that label, a node does not start.
  zones: false
  # How long a pod goes on serving after it was taken out of its Services, so that load balancers notice in time.
  drainSeconds: 10
  # Further keys of node.toml, for example device-domain.
  options: {}
  # Further volumes of the pod and their mounts, for files that options name: certificates, authorities, revocation
  # lists. Mount them without subPath, or Kubernetes does not update them.
  extraVolumes: []
  extraVolumeMounts: []
  podAnnotations: {}
  resources: {}
  nodeSelector: {}
  tolerations: []

# Nodes that serve devices and keep no sessions or messages. They have the options and volumes of the other nodes, and need the
# Secret for joining at each start.
ephemeral:
  enabled: false
  # The Services for devices lead only to them. Helm makes that change at the first upgrade that finds one of them ready.
  serveDevices: true
  # With the autoscaler, this is the least number. Keep two or more: a drain evicts one at a time.
  replicas: 2
  # It needs an adapter that offers the gauge tessera_devices_load as a metric of pods, such as prometheus-adapter.
  autoscaler:
    enabled: true
    replicasMax: 10
    # The average of that gauge at which it aims.
    load: 600m
  podAnnotations: {}
  # Empty: each requests 1 CPU and 1Gi. Without requests, a cluster autoscaler would add no machine for them.
  resources: {}
  nodeSelector: {}
  tolerations: []

# The workers that run the tenants' integrations. docs/integration-workers.md shows how to create their Secrets.
integrate:
  enabled: false
  replicas: 2
  # Has integration.key.
  keySecret: tessera-integration-key
  # Has tls.crt, tls.key and ca.crt, for RELEASE-control.NAMESPACE.svc and RELEASE-internal-mqtt.NAMESPACE.svc.
  tlsSecret: tessera-internal-tls
  # An https:// address of the control plane. Set it if control.options has --tls-listen; the chart then adds no such port.
  controlUrl: ""
  # Private networks in which the targets of every tenant may be, such as 10.1.0.0/16.
  allowedNetworks: []
  networkPolicy:
    enabled: true
    # Further egress rules, for example for a proxy or for controlUrl.
    extraEgress: []
  # Further options of `tessera integrate`.
  options: []
  # Further variables of the container, for example TESSERA_EGRESS_PROXY from a Secret.
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  podAnnotations: {}
  resources: {}
  nodeSelector: {}
  tolerations: []

# A CronJob that backs up the tenants and then PostgreSQL. It has the further volumes of the control plane, as has the pod for restoring.
backup:
  # Give a place below, or set false to make no backups.
  enabled: true
  schedule: 30 2 * * *
  timeZone: Etc/UTC
  # How many complete backups are kept.
  keep: 7
  # Where they go: either a PersistentVolumeClaim that you create, so that it outlives the release, or s3://BUCKET/PREFIX.
  volumeClaim: ""
  s3Url: ""
  # A Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, and AWS_REGION or AWS_ENDPOINT_URL.
  s3Secret: ""
  # Public keys from age-keygen. Without one, backups are not encrypted, and lack push.key and server.key.
  recipients: []
  # Replaces secrets.platformKey, and has platform.key too.
  apiKeySecret: ""
  # Replaces secrets.database. If that one leads to PgBouncer, this one must lead to PostgreSQL itself.
  databaseSecret: ""
  # Further options of `tessera backup all`.
  options: []
  resources: {}
  nodeSelector: {}
  tolerations: []

# The ports for devices, by name. Each gets a Service. Set one to null to remove it.
listeners:
  mqtts:
    # mqtt, mqtts, ws or wss
    scheme: mqtts
    containerPort: 8883
    port: 8883
    serviceType: LoadBalancer
    serviceAnnotations: {}
    # Further keys of its [[listener]], for example proxies.
    options: {}
