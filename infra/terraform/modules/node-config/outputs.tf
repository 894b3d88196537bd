output "node_toml" {
  description = "The content of /etc/tessera/node.toml."
  value       = local.node_toml
}

output "node_unit" {
  description = "The content of tessera-node.service."
  value       = local.node_unit
}

output "cloud_init" {
  description = "User data that writes node.toml. With `program` it also adds the unit and its user. It has no keys, because user data is not secret."
  value = "#cloud-config\n${yamlencode(merge(
    { write_files = [for path, content in local.files : { path = path, permissions = "0644", content = content }] },
    var.program == null ? {} : { runcmd = [["systemd-sysusers"], ["systemctl", "daemon-reload"]] },
  ))}"
}

output "admin_address" {
  description = "The address of /readyz and /metrics."
  value       = local.options.admin-listen
}

output "cluster_address" {
  description = "The address at which other nodes reach this one."
  value       = try(local.options.cluster-advertise, local.options.cluster-listen)
}
