# Installs the Helm chart. The namespace and the Secrets must exist, so that no key gets into the state.

terraform {
  required_version = ">= 1.11"
  required_providers {
    helm = { source = "hashicorp/helm", version = "~> 3.0" }
  }
}

resource "helm_release" "tessera" {
  name      = var.name
  namespace = var.namespace
  chart     = "${path.module}/../../../helm/tessera"
  timeout   = var.timeout_seconds

  values = [
    yamlencode(var.values),
    yamlencode({ image = var.image, node = { replicas = var.nodes, initCluster = var.init_cluster } }),
  ]
}
