# Runs a cluster of nodes on Debian machines. Needs bash, jq and ssh where Terraform runs, and curl on the machines.

terraform {
  required_version = ">= 1.11"
}

module "config" {
  source = "../node-config"
  count  = length(var.machines)

  private_ip  = var.machines[count.index].private_ip
  control_url = var.control_url
  zone        = var.machines[count.index].zone
  listeners   = var.listeners
  options     = var.options
}

locals {
  file_hashes = {
    package = filesha256(var.package_file)
    secrets = { for name in fileset(var.secrets_folder, "*") : name => filesha256("${var.secrets_folder}/${name}") }
  }

  nodes = [for index, config in module.config : {
    ssh             = var.machines[index].ssh
    node_toml       = config.node_toml
    admin_address   = config.admin_address
    cluster_address = config.cluster_address
    hash            = sha256(jsonencode([local.file_hashes, config.node_toml]))
  }]
}

# One resource for all machines, because Terraform would change several resources at the same time.
resource "terraform_data" "cluster" {
  triggers_replace = local.nodes

  provisioner "local-exec" {
    interpreter = ["bash"]
    command     = "${path.module}/deploy"
    environment = {
      NODES           = jsonencode(local.nodes)
      PACKAGE_FILE    = var.package_file
      SECRETS_FOLDER  = var.secrets_folder
      SSH_CONFIG_FILE = var.ssh_config_file
      INIT_CLUSTER    = var.init_cluster
      FORCE_UPGRADE   = var.force_upgrade
    }
  }
}
