# A cluster of three members, which the controller runs as processes on its own machine, with all settings.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdCluster
metadata:
  name: billing
  labels:
    team: payments
spec:
  provider: Local
  version: "3.5.30"            # must be installed: <etcd-dir>/3.5.30/etcd, or on the PATH
  size: 3                      # 1, 3, 5 or 7
  bootstrap: RestoreOrEmpty    # a new controller restores what the storage has
  tls:
    automatic: true            # the default; or secretRef, with your own certificate
  storage:
    quota: 4Gi
  args:                        # further etcd flags; those that Lodestone sets are rejected
    snapshot-count: "10000"
    auto-compaction-retention: "8h"
  backup:
    schedule: "0 */6 * * *"    # cron in UTC; or interval: 6h
    storage:
      type: Directory
      path: /var/backups/etcd
    compression: zstd          # or none
    encryption:
      secretRef:
        name: backup-keys      # create it with: lodestone backup key new
    retention:
      keepLast: 28
      daily: 7
    log:
      interval: 5s             # store every change within seconds, to restore any point in time
      retention: 168h
    drill:
      interval: 24h            # trial restore of the newest backup; or schedule: a cron line in UTC
  inspections:
    health:
      interval: 10s
      timeout: 5s
      thresholds:
        slowProbe: 500ms
        quotaPercent: 80
    consistency:
      interval: 10m
      thresholds:
        lag: 1000
  deletionPolicy: Retain       # quarantine the data; Delete removes it
  deletionProtection: true     # the default for a cluster with data; false allows deletion
