# Only a plan: the provider reads the chart, but no Kubernetes cluster is there.
run "plans_the_release" {
  command = plan

  assert {
    condition     = module.tessera.api_url == "http://tessera-control.mqtt.svc:7880"
    error_message = "The address does not name the control plane's Service."
  }
}

run "asks_for_a_place_for_backups" {
  command = plan

  module {
    source = "../../modules/kubernetes"
  }

  variables {
    namespace = "mqtt"
    image     = "tessera"
    values    = { backup = { keep = 3 } }
  }

  expect_failures = [var.values]
}

run "takes_no_for_an_answer" {
  command = plan

  module {
    source = "../../modules/kubernetes"
  }

  variables {
    namespace = "mqtt"
    image     = "tessera"
    values    = { backup = { enabled = false } }
  }
}
