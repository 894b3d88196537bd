output "node_toml" {
  description = "The content of /etc/tessera/node.toml."
  value       = local.node_toml
}

output "cloud_init" {
  description = "User data that writes node.toml, for an image with the package. It has no keys, because user data is not secret."
  value = "#cloud-config\n${yamlencode({
    write_files = [{ path = "/etc/tessera/node.toml", permissions = "0644", content = local.node_toml }]
  })}"
}

output "admin_address" {
  description = "The address of /readyz and /metrics."
  value       = local.options.admin-listen
}

output "cluster_address" {
  description = "The address at which other nodes reach this one."
  value       = try(local.options.cluster-advertise, local.options.cluster-listen)
}
