run "creates_the_logins" {
  variables {
    backend_password = "a password for the test"
  }

  assert {
    condition     = startswith(output.sensor_logins["factory.sensor-1"], "tsd_")
    error_message = "The sensor has no secret."
  }

  assert {
    condition     = tessera_credential.backend.password_set_at != null
    error_message = "The backend has no password."
  }
}
