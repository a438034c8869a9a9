# Example Prometheus configuration. Give each node a metrics listener on a private network, such as --metrics 10.0.1.10:9464.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files:
  - alerts.yaml
scrape_configs:
  - job_name: atoll
    static_configs:
      - targets:
          - 10.0.1.10:9464
          - 10.0.2.10:9464
          - 10.0.3.10:9464
