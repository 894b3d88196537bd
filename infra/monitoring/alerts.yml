# For one installation in one Prometheus.
groups:
  - name: tessera
    rules:
      - alert: TesseraScrapeFails
        expr: up{job=~"tessera-node|tessera-control|tessera-ready"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Prometheus gets no data about {{ $labels.instance }}.
          runbook: docs/alerts.md#tesserascrapefails

      - alert: TesseraNodeNotReady
        expr: probe_success{job="tessera-ready", component="node"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: The node {{ $labels.instance }} serves no devices.
          runbook: docs/alerts.md#tesseranodenotready

      - alert: TesseraCallsRelayed
        expr: tessera_cluster_members_relayed > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The node {{ $labels.instance }} reaches a member only through another one.
          runbook: docs/alerts.md#tesseracallsrelayed

      - alert: TesseraLeasesLapse
        expr: increase(tessera_cluster_leases_lapsed_total[3m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The node {{ $labels.instance }} pauses its devices again and again.
          runbook: docs/alerts.md#tesseraleaseslapse

      - alert: TesseraNodeSlow
        expr: tessera_cluster_node_slow > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The node {{ $labels.instance }} is slow to reach the others.
          runbook: docs/alerts.md#tesseranodeslow

      - alert: TesseraControlPlaneNotReady
        expr: probe_success{job="tessera-ready", component="control"} == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The REST API at {{ $labels.instance }} does not work.
          runbook: docs/alerts.md#tesseracontrolplanenotready

      - alert: TesseraDiskNearlyFull
        expr: tessera_disk_state == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The disk of {{ $labels.instance }} is nearly full.
          runbook: docs/alerts.md#tesseradisknearlyfull

      - alert: TesseraDiskFull
        expr: tessera_disk_state == 2
        labels: { severity: critical }
        annotations:
          summary: The disk of {{ $labels.instance }} is full.
          runbook: docs/alerts.md#tesseradiskfull

      - alert: TesseraDataDamaged
        expr: tessera_disk_damaged > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has damaged data that it could not repair yet."
          runbook: docs/alerts.md#tesseradatadamaged

      - alert: TesseraRepairLacksRoom
        expr: tessera_disk_repair_missing_bytes > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} needs {{ $value | humanize1024 }}B more on its disk to repair its data."
          runbook: docs/alerts.md#tesserarepairlacksroom

      - alert: TesseraDataSetAside
        expr: tessera_disk_folders_set_aside > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has replaced damaged or diverged data."
          runbook: docs/alerts.md#tesseradatasetaside

      - alert: TesseraRangesAtRisk
        expr: tessera_raft_replicas_at_risk > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Ranges of {{ $labels.instance }} would stop if one more node failed."
          runbook: docs/alerts.md#tesserarangesatrisk

      - alert: TesseraMeteringStalled
        expr: tessera_usage_batches_waiting > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Usage from {{ $labels.instance }} does not reach the database.
          runbook: docs/alerts.md#tesserameteringstalled

      - alert: TesseraInvoicesLate
        expr: tessera_invoice_delay_seconds > 48 * 3600
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A month has ended more than two days ago, and its invoices are not closed.
          runbook: docs/alerts.md#tesserainvoiceslate

      # All control planes share the queue. While one of them sends, what waits concerns only single recipients.
      - alert: TesseraMailStalled
        expr: tessera_mail_delay_seconds > 600 unless on () increase(tessera_mail_attempts_total{outcome="sent"}[10m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Mail has waited for 15 minutes, and none was sent in that time.
          runbook: docs/alerts.md#tesseramailstalled

      - alert: TesseraMailExpired
        expr: increase(tessera_mail_attempts_total{outcome="expired"}[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: A mail was dropped, because the SMTP server did not accept it in time.
          runbook: docs/alerts.md#tesseramailexpired

      # Until the first backup, the age is that of the first tenant.
      - alert: TesseraBackupOld
        expr: tessera_backup_age_seconds > 36 * 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: No backup has been made for more than 36 hours.
          runbook: docs/alerts.md#tesserabackupold

      - alert: TesseraClockWrong
        expr: abs(tessera_clock_difference_seconds) >= 5
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The clock of {{ $labels.instance }} differs from those of the other nodes.
          runbook: docs/alerts.md#tesseraclockwrong

      # Nodes are not scraped at the same moment. Without the offset, steady changes would look like a late node.
      - alert: TesseraConfigurationLate
        expr: tessera_config_revision < scalar(max(tessera_config_revision offset 1m))
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The node {{ $labels.instance }} lacks changes that other nodes have.
          runbook: docs/alerts.md#tesseraconfigurationlate

      - alert: TesseraMostConnectionsRefused
        expr: |
          rate(tessera_mqtt_connects_refused_total[5m]) > 1
          and rate(tessera_mqtt_connects_refused_total[5m]) > rate(tessera_mqtt_connects_accepted_total[5m])
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The node {{ $labels.instance }} refuses most connections.
          runbook: docs/alerts.md#tesseramostconnectionsrefused

      - alert: TesseraCertificateRejected
        expr: rate(tessera_tls_handshakes_failed_total{reason="server_certificate"}[5m]) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Devices reject the certificate of {{ $labels.instance }}.
          runbook: docs/alerts.md#tesseracertificaterejected

      - alert: TesseraQueuesOverflow
        expr: rate(tessera_mqtt_messages_dropped_total{reason="queue_full"}[5m]) > 0
        for: 15m
        labels: { severity: info }
        annotations:
          summary: Queues of sessions on {{ $labels.instance }} are full.
          runbook: docs/alerts.md#tesseraqueuesoverflow

      - alert: TesseraEventsDropped
        expr: rate(tessera_events_dropped_total[5m]) > 0
        for: 15m
        labels: { severity: info }
        annotations:
          summary: Events from {{ $labels.instance }} do not reach a webhook.
          runbook: docs/alerts.md#tesseraeventsdropped

      - alert: TesseraSettingsSourceFails
        expr: rate(tessera_settings_failures_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The source of tenant settings does not answer {{ $labels.instance }}.
          runbook: docs/alerts.md#tesserasettingssourcefails

      - alert: TesseraNoIntegrationWorker
        expr: max(tessera_integration_workers) == 0 and max(tessera_integrations) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Tenants have integrations, and no worker runs them.
          runbook: docs/alerts.md#tesseranointegrationworker

      # An installation without integrations needs no worker.
      - alert: TesseraIntegrationWorkerDown
        expr: |
          (up{job="tessera-integrate"} == 0 or tessera_integration_control_plane_connected == 0)
          unless on () max(tessera_integrations) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The integration worker {{ $labels.instance }} is down, or reaches no control plane.
          runbook: docs/alerts.md#tesseraintegrationworkerdown

      # A single target that fails is its tenant's concern. One integration has at most 16 consumers.
      - alert: TesseraMostIntegrationsFail
        expr: |
          sum by (instance) (tessera_integration_consumers{state="failing"}) > 16
          > sum by (instance) (tessera_integration_consumers{state="active"})
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Most integrations of the worker {{ $labels.instance }} fail.
          runbook: docs/alerts.md#tesseramostintegrationsfail
