# For a customer's Prometheus. Put in the address of the REST API and the slug of the tenant.
scrape_configs:
  - job_name: tessera-tenant
    scrape_interval: 15s
    scheme: https
    metrics_path: /v1/tenants/acme/metrics
    # Has an API key of the tenant, with the role viewer.
    authorization: { credentials_file: tessera-tenant.key }
    static_configs:
      - targets: ["api.example.com:7443"]
