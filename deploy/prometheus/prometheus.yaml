# Example Prometheus configuration. The admin API listens on loopback by default. To scrape a node from another machine, give it
# an address on a private network, such as --admin 10.0.1.10:9090. This port must not be reachable from the internet.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files:
  - alerts.yaml
scrape_configs:
  - job_name: atoll
    static_configs:
      - targets:
          - 10.0.1.10:9090
          - 10.0.2.10:9090
          - 10.0.3.10:9090
