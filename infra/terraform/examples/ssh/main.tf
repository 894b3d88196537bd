# Three nodes on machines that exist. Beside this file, put tessera.deb, ssh_config, and a folder "secrets" with
# push.key, server.key, tls.pem, tls.key and ca.pem. The first time: terraform apply -var init_cluster=true

variable "init_cluster" {
  type    = bool
  default = false
}

module "cluster" {
  source = "../../modules/ssh"

  machines        = [for ip in ["10.0.0.1", "10.0.0.2", "10.0.0.3"] : { ssh = "root@${ip}", private_ip = ip }]
  ssh_config_file = "${path.module}/ssh_config"
  package_file    = "${path.module}/tessera.deb"
  secrets_folder  = "${path.module}/secrets"
  init_cluster    = var.init_cluster

  control_url = "https://api.example.com:7443"
  options     = { control-ca-file = "/etc/tessera/ca.pem", device-domain = "mqtt.example.com" }
}
