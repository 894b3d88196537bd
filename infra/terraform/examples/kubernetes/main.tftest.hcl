# Only a plan: the provider reads the chart, but no Kubernetes cluster is there.
run "plans_the_release" {
  command = plan

  assert {
    condition     = module.tessera.api_url == "http://tessera-control.mqtt.svc:7880"
    error_message = "The address does not name the control plane's Service."
  }
}
