# The configuration of a node whose WebSocket port is behind a load balancer.

module "node" {
  source = "../../modules/node-config"

  control_url = "https://api.example.com:7443"
  private_ip  = "10.0.0.1"
  listeners = [
    { on = "mqtts://0.0.0.0:8883", ask_client_certificates = true },
    { on = "wss://0.0.0.0:443", proxies = ["10.0.1.0/24"] },
  ]
  options = { device-domain = "mqtt.example.com" }
}

output "node_toml" {
  value = module.node.node_toml
}
