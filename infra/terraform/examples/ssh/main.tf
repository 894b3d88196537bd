# Three nodes on machines that exist. Beside this file, put tessera.deb, ssh_config, and a folder "secrets" with
# push.key, server.key, tls.pem, tls.key and ca.pem. The first time: terraform apply -var init_cluster=true

variable "init_cluster" {
  type    = bool
  default = false
}

variable "force_upgrade" {
  type    = bool
  default = false
}

locals {
  addresses = { rack-a = "10.0.0.1", rack-b = "10.0.0.2", rack-c = "10.0.0.3" }
}

module "cluster" {
  source = "../../modules/ssh"

  machines        = [for zone, ip in local.addresses : { ssh = "root@${ip}", private_ip = ip, zone = zone }]
  ssh_config_file = "${path.module}/ssh_config"
  package_file    = "${path.module}/tessera.deb"
  secrets_folder  = "${path.module}/secrets"
  init_cluster    = var.init_cluster
  force_upgrade   = var.force_upgrade

  control_url = "https://api.example.com:7443"
  options     = { control-ca-file = "/etc/tessera/ca.pem", device-domain = "mqtt.example.com" }
}
