# One backup of a cluster now, in another directory. `lodestone backup orders` creates such a record.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdBackup
metadata:
  name: orders-before-upgrade
spec:
  clusterRef:
    name: orders
  storage:
    type: Directory
    path: /var/backups/etcd-by-hand
  encryption:                  # that of the cluster if not given; create the Secret with: lodestone backup key new
    secretRef: {name: backup-keys}
  deletionPolicy: Retain
