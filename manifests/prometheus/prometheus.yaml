# Scrapes the controller and every etcd member that it knows. docs/monitoring.md shows how to create the token and the
# authority in the files below. The type must stand there: Prometheus up to 2.46 sends none when it asks for the members.
global:
  scrape_interval: 30s

rule_files:
  - rules.yaml

scrape_configs:
  - job_name: lodestone
    scheme: https
    authorization: {type: Bearer, credentials_file: /etc/prometheus/lodestone.token}
    tls_config: {ca_file: /etc/prometheus/lodestone-ca.crt}
    static_configs:
      - targets: ["127.0.0.1:7420"]

  # The controller reads each member with the certificates of its cluster. Without "?via=controller", Prometheus scrapes the
  # members themselves, also while the controller is down. Then remove the job's own authorization, so that members do not
  # get the token, and give it a tls_config that all members accept.
  - job_name: etcd
    authorization: {type: Bearer, credentials_file: /etc/prometheus/lodestone.token}
    tls_config: {ca_file: /etc/prometheus/lodestone-ca.crt}
    http_sd_configs:
      - url: https://127.0.0.1:7420/discovery/prometheus?via=controller
        refresh_interval: 30s
        authorization: {type: Bearer, credentials_file: /etc/prometheus/lodestone.token}
        tls_config: {ca_file: /etc/prometheus/lodestone-ca.crt}
