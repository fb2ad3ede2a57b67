# Three members on this machine, with hourly backups, and a change log for point-in-time recovery.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdCluster
metadata: {name: orders}
spec:
  version: "3.5.30"
  size: 3
  backup: {interval: 1h, log: {interval: 5s}}
