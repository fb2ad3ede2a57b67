# A new cluster from a backup. It inherits TLS, users and backups from the original cluster, which does not change.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdCluster
metadata:
  name: billing-restored
spec:
  provider: Local
  version: "3.5.30"            # not older than the etcd of the backup
  size: 3
  restore:
    storage:
      type: Directory
      path: /var/backups/etcd
    encryption:
      secretRef: {name: backup-keys}
    cluster:
      name: billing            # name of the original cluster
    latest: true               # or backup: NAME; or with a change log revision: 81234 or time: "2026-11-21T14:00:00Z"
                               # or, instead of storage, cluster and latest: backupRef: {name: ...}
