# Renders the configuration of a node that runs from the Debian package. Needs no provider.

terraform {
  required_version = ">= 1.11"
}

locals {
  host    = strcontains(var.private_ip, ":") ? "[${var.private_ip}]" : var.private_ip
  has_tls = anytrue([for listener in var.listeners : can(regex("^(mqtts|wss)://", listener.on))])

  options = merge({
    data-dir             = "/var/lib/tessera"
    control-url          = var.control_url
    push-key-file        = "/etc/tessera/push.key"
    server-key-file      = "/etc/tessera/server.key"
    tls-certificate-file = local.has_tls ? "/etc/tessera/tls.pem" : null
    tls-key-file         = local.has_tls ? "/etc/tessera/tls.key" : null
    admin-listen         = "${local.host}:7881"
    cluster-listen       = "${local.host}:7882"
  }, var.options)

  # JSON and TOML write strings, numbers, booleans and lists in the same way.
  node_toml = templatefile("${path.module}/node.toml.tftpl", {
    options   = { for name, value in local.options : name => jsonencode(value) if value != null }
    listeners = var.listeners
  })
}
