# A tenant with limits, settings, a policy, three kinds of login and an API key.

terraform {
  required_version = ">= 1.11"
  required_providers {
    tessera = { source = "tessera.internal/tessera/tessera" }
  }
}

variable "backend_password" {
  description = "The MQTT password of the customer's backend. It is stored neither in the plan nor in the state."
  type        = string
  sensitive   = true
  ephemeral   = true
}

resource "tessera_tenant" "factory" {
  slug   = "factory"
  plan   = "pro"
  labels = { region = "eu" }
}

resource "tessera_quota_override" "factory" {
  tenant_id = tessera_tenant.factory.id
  limits    = { connections = 500, publishes_per_second = null }
  reason    = "Agreed in the contract"
}

resource "tessera_settings" "factory" {
  tenant_id = tessera_tenant.factory.id
  values    = jsonencode({ queue_overflow = "refuse_publisher" })
}

resource "tessera_policy" "sensor" {
  tenant_id = tessera_tenant.factory.id
  name      = "sensor"
  statements = [
    { effect = "allow", actions = ["publish"], topics = ["v1/{username}/up/#"] },
    { effect = "allow", actions = ["subscribe"], topics = ["v1/{username}/down/#"] },
  ]
}

resource "tessera_credential" "sensor" {
  for_each = toset(["sensor-1", "sensor-2"])

  tenant_id       = tessera_tenant.factory.id
  username        = each.key
  generate_secret = true
  policy_name     = tessera_policy.sensor.name
}

resource "tessera_credential" "backend" {
  tenant_id           = tessera_tenant.factory.id
  username            = "backend"
  password_wo         = var.backend_password
  password_wo_version = 1
  everything          = true
}

resource "tessera_token_issuer" "app" {
  tenant_id   = tessera_tenant.factory.id
  name        = "app"
  issuer      = "https://login.example.com"
  audience    = "mqtt.example.com"
  keys_url    = "https://login.example.com/.well-known/jwks.json"
  policy_name = tessera_policy.sensor.name
}

resource "tessera_api_key" "support" {
  tenant_id = tessera_tenant.factory.id
  name      = "Support desk"
  role      = "tenant-viewer"
}

output "sensor_logins" {
  description = "The password for each MQTT user name."
  value       = { for sensor in tessera_credential.sensor : sensor.mqtt_username => sensor.secret }
  sensitive   = true
}

data "tessera_endpoints" "factory" {
  tenant_id = tessera_tenant.factory.id
}

output "urls" {
  description = "Where the devices connect."
  value       = data.tessera_endpoints.factory.endpoints[*].url
}
