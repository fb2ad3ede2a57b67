# Three members on this machine. By default they get TLS, hourly backups, a change log and daily trial restores.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdCluster
metadata: {name: orders}
spec:
  version: "3.5.30"
  size: 3
