# For one machine. For more, add their addresses to the targets. Alerts and dashboard need these job names.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: tessera-node
    static_configs:
      - targets: &nodes ["127.0.0.1:7881"]

  - job_name: tessera-control
    metrics_path: /v1/platform/metrics
    # Has an API key of the platform, with the role viewer.
    authorization: { credentials_file: tessera-platform.key }
    static_configs:
      - targets: &control ["127.0.0.1:7880"]

  - job_name: tessera-integrate
    static_configs:
      - targets: ["127.0.0.1:7883"]

  # No metric says whether a process is ready, so the blackbox exporter asks /readyz.
  - job_name: tessera-ready
    metrics_path: /probe
    params:
      module: [http_2xx]
    static_configs:
      - targets: *nodes
        labels: { component: node }
      - targets: *control
        labels: { component: control }
    relabel_configs:
      - { target_label: instance, source_labels: [__address__] }
      - { target_label: __param_target, source_labels: [__address__], replacement: "$1/readyz" }
      - { target_label: __address__, replacement: "127.0.0.1:9115" }
