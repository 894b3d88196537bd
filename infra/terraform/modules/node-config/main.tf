# Renders the configuration of a node, and its systemd unit. Needs no provider.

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
    zone                 = var.zone
  }, var.options)

  # JSON on one line is TOML, once each colon outside of a string is an equals sign. A token is a string or one character.
  json_token = "\"(?:[^\"\\\\]|\\\\.)*\"|."
  toml_options = {
    for name, value in local.options :
    name => join("", [for token in regexall(local.json_token, jsonencode(value)) : token == ":" ? " = " : token]) if value != null
  }

  node_toml = templatefile("${path.module}/node.toml.tftpl", {
    options   = local.toml_options
    listeners = var.listeners
  })

  # The files of the package, so that both stay the same.
  systemd   = "${path.module}/../../../packages/systemd"
  unit      = join("", [for name in ["tessera-node.service", "all-servers.conf"] : file("${local.systemd}/${name}")])
  node_unit = replace(local.unit, "/usr/bin/tessera", coalesce(var.program, "/usr/bin/tessera"))

  files = merge({ "/etc/tessera/node.toml" = local.node_toml }, var.program == null ? {} : {
    "/etc/systemd/system/tessera-node.service" = local.node_unit
    "/etc/sysusers.d/tessera.conf"             = file("${local.systemd}/sysusers.conf")
  })
}
