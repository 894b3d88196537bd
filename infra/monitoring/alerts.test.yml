# In each test, one alert fires for the instance "a", and none for the others.
rule_files:
  - alerts.yml

tests:
  - interval: 1m
    input_series:
      - { series: 'up{instance="a", job="tessera-node"}', values: "0x30" }
      - { series: 'up{instance="b", job="tessera-node"}', values: "1x30" }
    promql_expr_test:
      - expr: &fired group by (alertname, instance) (last_over_time(ALERTS{alertstate="firing"}[30m]))
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="TesseraScrapeFails", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'probe_success{instance="a", job="tessera-ready", component="node"}', values: "0x30" }
      - { series: 'probe_success{instance="b", job="tessera-ready", component="node"}', values: "0 1x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 4m
        exp_samples: [{ labels: '{alertname="TesseraNodeNotReady", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_cluster_members_relayed{instance="a"}', values: "1x30" }
      - { series: 'tessera_cluster_members_relayed{instance="b"}', values: "1 0x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 4m
        exp_samples: [{ labels: '{alertname="TesseraCallsRelayed", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_cluster_leases_lapsed_total{instance="a"}', values: "0+1x30" }
      - { series: 'tessera_cluster_leases_lapsed_total{instance="b"}', values: "0 0 6x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 8m
        exp_samples: [{ labels: '{alertname="TesseraLeasesLapse", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_cluster_node_slow{instance="a"}', values: "1x30" }
      - { series: 'tessera_cluster_node_slow{instance="b"}', values: "1 0x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="TesseraNodeSlow", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'probe_success{instance="a", job="tessera-ready", component="control"}', values: "0x30" }
      - { series: 'probe_success{instance="b", job="tessera-ready", component="control"}', values: "0 1x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="TesseraControlPlaneNotReady", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_disk_state{instance="a"}', values: "1x30" }
      - { series: 'tessera_disk_state{instance="b"}', values: "0x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 4m
        exp_samples: [{ labels: '{alertname="TesseraDiskNearlyFull", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_disk_state{instance="a"}', values: "2x30" }
      - { series: 'tessera_disk_state{instance="b"}', values: "0x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 2m
        exp_samples: [{ labels: '{alertname="TesseraDiskFull", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_config_revision{instance="a"}', values: "5x30" }
      - { series: 'tessera_config_revision{instance="b"}', values: "9+10x30" }
      - { series: 'tessera_config_revision{instance="slightly late"}', values: "8+10x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 4m
        exp_samples: [{ labels: '{alertname="TesseraConfigurationLate", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_mqtt_connects_refused_total{instance="a"}', values: "0+600x30" }
      - { series: 'tessera_mqtt_connects_refused_total{instance="b"}', values: "0+600x30" }
      - { series: 'tessera_mqtt_connects_accepted_total{instance="a"}', values: "0+60x30" }
      - { series: 'tessera_mqtt_connects_accepted_total{instance="b"}', values: "0+6000x30" }
      - { series: 'tessera_mqtt_connects_refused_total{instance="idle"}', values: "0+1x30" }
      - { series: 'tessera_mqtt_connects_accepted_total{instance="idle"}', values: "0x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 17m
        exp_samples: [{ labels: '{alertname="TesseraMostConnectionsRefused", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_tls_handshakes_failed_total{instance="a", reason="server_certificate"}', values: "0+60x30" }
      - { series: 'tessera_tls_handshakes_failed_total{instance="b", reason="server_certificate"}', values: "0+1x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="TesseraCertificateRejected", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_mqtt_messages_dropped_total{instance="a", reason="queue_full"}', values: "0+1x30" }
      - { series: 'tessera_mqtt_messages_dropped_total{instance="b", reason="queue_full"}', values: "0 9x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 17m
        exp_samples: [{ labels: '{alertname="TesseraQueuesOverflow", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_events_dropped_total{instance="a"}', values: "0+1x30" }
      - { series: 'tessera_events_dropped_total{instance="b"}', values: "0 9x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 17m
        exp_samples: [{ labels: '{alertname="TesseraEventsDropped", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_settings_failures_total{instance="a"}', values: "0+1x30" }
      - { series: 'tessera_settings_failures_total{instance="b"}', values: "0 9x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="TesseraSettingsSourceFails", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_clock_difference_seconds{instance="a"}', values: "-10800x30" }
      - { series: 'tessera_clock_difference_seconds{instance="b"}', values: "4x30" }
      - { series: 'tessera_clock_difference_seconds{instance="corrected"}', values: "10800 0x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 4m
        exp_samples: [{ labels: '{alertname="TesseraClockWrong", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_invoice_delay_seconds{instance="a"}', values: "172801+60x30" }
      - { series: 'tessera_invoice_delay_seconds{instance="b"}', values: "86400+60x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 17m
        exp_samples: [{ labels: '{alertname="TesseraInvoicesLate", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_mail_delay_seconds{instance="a"}', values: "0+60x40" }
      - { series: 'tessera_mail_delay_seconds{instance="b"}', values: "300x40" }
      - { series: 'tessera_mail_attempts_total{instance="a", outcome="deferred"}', values: "0+1x40" }
      # Another control plane sends mail for the first 20 minutes.
      - { series: 'tessera_mail_attempts_total{instance="b", outcome="sent"}', values: "0+1x20 20x20" }
    promql_expr_test:
      - expr: *fired
        eval_time: 30m
        exp_samples: []
      - expr: *fired
        eval_time: 37m
        exp_samples: [{ labels: '{alertname="TesseraMailStalled", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_mail_attempts_total{instance="a", outcome="expired"}', values: "0 1x30" }
      - { series: 'tessera_mail_attempts_total{instance="b", outcome="expired"}', values: "3x30" }
      - { series: 'tessera_mail_attempts_total{instance="b", outcome="rejected"}', values: "0 1x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 3m
        exp_samples: [{ labels: '{alertname="TesseraMailExpired", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_backup_age_seconds{instance="a"}', values: "129601+60x30" }
      - { series: 'tessera_backup_age_seconds{instance="b"}', values: "86400+60x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="TesseraBackupOld", instance="a"}', value: 1 }]

  # The first tenant is created after two hours. Only b then gets a backup, a day later.
  - interval: 5m
    input_series:
      - { series: 'tessera_backup_age_seconds{instance="a"}', values: "_x24 0+300x440" }
      - { series: 'tessera_backup_age_seconds{instance="b"}', values: "_x24 0+300x287 0+300x152" }
    promql_expr_test:
      - expr: *fired
        eval_time: 38h
        exp_samples: []
      - expr: *fired
        eval_time: 38h15m
        exp_samples: [{ labels: '{alertname="TesseraBackupOld", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_usage_batches_waiting{instance="a"}', values: "1x30" }
      - { series: 'tessera_usage_batches_waiting{instance="b"}', values: "1+1x9 0 1x9 0x10" }
    promql_expr_test:
      - expr: *fired
        eval_time: 17m
        exp_samples: [{ labels: '{alertname="TesseraMeteringStalled", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_disk_damaged{instance="a"}', values: "1x30" }
      - { series: 'tessera_disk_damaged{instance="b"}', values: "0x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="TesseraDataDamaged", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_disk_repair_missing_bytes{instance="a"}', values: "1048576x30" }
      - { series: 'tessera_disk_repair_missing_bytes{instance="b"}', values: "0x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="TesseraRepairLacksRoom", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_disk_folders_set_aside{instance="a"}', values: "1x30" }
      - { series: 'tessera_disk_folders_set_aside{instance="b"}', values: "0x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="TesseraDataSetAside", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_raft_replicas_at_risk{instance="a"}', values: "1x30" }
      - { series: 'tessera_raft_replicas_at_risk{instance="b"}', values: "1x5 0x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="TesseraRangesAtRisk", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: tessera_integrations, values: "0x10 1x20" }
      - { series: tessera_integration_workers, values: "0x30" }
      - { series: 'up{job="tessera-integrate", instance="a"}', values: "0x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
        exp_samples: []
      - expr: *fired
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="TesseraNoIntegrationWorker"}', value: 1 }
          - { labels: '{alertname="TesseraIntegrationWorkerDown", instance="a"}', value: 1 }

  - interval: 1m
    input_series:
      - { series: 'tessera_integration_control_plane_connected{instance="a"}', values: "0x30" }
      - { series: 'tessera_integration_control_plane_connected{instance="b"}', values: "0x3 1x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="TesseraIntegrationWorkerDown", instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'tessera_integration_consumers{instance="a", state="failing"}', values: "20x30" }
      - { series: 'tessera_integration_consumers{instance="a", state="active"}', values: "5x30" }
      - { series: 'tessera_integration_consumers{instance="b", state="failing"}', values: "20x30" }
      - { series: 'tessera_integration_consumers{instance="b", state="active"}', values: "50x30" }
      - { series: 'tessera_integration_consumers{instance="c", state="failing"}', values: "16x30" }
      - { series: 'tessera_integration_consumers{instance="c", state="active"}', values: "0x30" }
    promql_expr_test:
      - expr: *fired
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="TesseraMostIntegrationsFail", instance="a"}', value: 1 }]
