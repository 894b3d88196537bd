output "admin_addresses" {
  description = "The addresses of /readyz and /metrics, for a load balancer and for Prometheus."
  value       = local.nodes[*].admin_address
}
