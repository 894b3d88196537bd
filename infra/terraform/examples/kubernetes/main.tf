# Two control planes and three nodes in the Kubernetes cluster that KUBE_CONFIG_PATH names.
# docs/kubernetes.md says which Secrets it needs. The claim for backups must exist too.

terraform {
  required_providers {
    helm = { source = "hashicorp/helm" }
  }
}

module "tessera" {
  source = "../../modules/kubernetes"

  namespace = "mqtt"
  image     = "images.example.com/tessera:0.6.0-dev"
  values = {
    secrets = { platformKey = "tessera-platform-key" }
    backup  = { volumeClaim = "tessera-backups" }
    node    = { storage = "100Gi", options = { device-domain = "mqtt.example.com" } }
  }
}
