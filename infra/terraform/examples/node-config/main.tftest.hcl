variables {
  control_url = "https://api.example.com:7443"
  private_ip  = "fd00::1"
}

run "cloud_init_writes_the_configuration" {
  assert {
    condition     = yamldecode(module.node.cloud_init).write_files[0].content == output.node_toml
    error_message = "cloud-init writes something else."
  }
}

run "ipv6_without_tls" {
  module {
    source = "../../modules/node-config"
  }
  variables {
    listeners = [{ on = "mqtt://[::]:1883" }]
  }

  assert {
    condition     = output.cluster_address == "[fd00::1]:7882"
    error_message = "The IPv6 address has no brackets."
  }

  assert {
    condition     = !strcontains(output.node_toml, "tls-")
    error_message = "The node needs a certificate although no port has TLS."
  }
}

run "maps_are_written_as_toml" {
  module {
    source = "../../modules/node-config"
  }
  variables {
    options = { tenant-settings = { from = "file", file = "a\":b" } }
  }

  assert {
    condition     = strcontains(output.node_toml, "tenant-settings = {\"file\" = \"a\\\":b\",\"from\" = \"file\"}\n")
    error_message = "The map is not an inline table of TOML."
  }
}

run "an_image_without_the_package_gets_the_unit_and_its_user" {
  module {
    source = "../../modules/node-config"
  }
  variables {
    program = "/opt/bin/tessera"
  }

  assert {
    condition     = strcontains(output.node_unit, "\nExecStart=/opt/bin/tessera node ") && strcontains(output.node_unit, "\nType=notify\n")
    error_message = "The unit does not start the program as the package does."
  }

  assert {
    condition     = strcontains(output.node_unit, "\nRestartForceExitStatus=SIGHUP\n")
    error_message = "systemd does not restart a node that SIGHUP has ended."
  }

  assert {
    condition     = length(yamldecode(output.cloud_init).write_files) == 3 && contains(yamldecode(output.cloud_init).write_files[*].content, output.node_unit)
    error_message = "cloud-init does not write the unit."
  }
}

run "refuses_a_host_name_and_init_cluster" {
  command = plan
  module {
    source = "../../modules/node-config"
  }
  variables {
    private_ip = "node.example.com"
    options    = { init-cluster = true }
  }

  expect_failures = [var.private_ip, var.options]
}
