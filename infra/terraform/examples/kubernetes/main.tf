# Two control planes and three nodes in the Kubernetes cluster that KUBE_CONFIG_PATH names.
# docs/kubernetes.md says which Secrets it needs.
# The first time: terraform apply -var init_cluster=true

terraform {
  required_providers {
    helm = { source = "hashicorp/helm" }
  }
}

variable "init_cluster" {
  type    = bool
  default = false
}

module "tessera" {
  source = "../../modules/kubernetes"

  namespace    = "mqtt"
  image        = "images.example.com/tessera:0.5.0-dev"
  nodes        = var.init_cluster ? 1 : 3
  init_cluster = var.init_cluster
  values = {
    secrets = { platformKey = "tessera-platform-key" }
    node    = { storage = "100Gi", options = { device-domain = "mqtt.example.com" } }
  }
}
