output "api_url" {
  description = "The address of the REST API inside Kubernetes."
  value       = "http://${helm_release.tessera.name}-control.${helm_release.tessera.namespace}.svc:7880"
}
