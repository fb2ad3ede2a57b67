# A cluster for the events of Kubernetes: in memory, with limits and tuning; see docs/resources.md.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdCluster
metadata:
  name: kube-events
spec:
  version: "3.5.30"
  size: 3
  resources:                   # for each member
    cpu: 500m
    memory: 2Gi                # the files in memory count too
  storage:
    quota: 512Mi
    medium: Memory             # or the disk, with the write-ahead log on another one: walPath: /mnt/wal/etcd
    # After a restart of all machines, the backups return the data. To start empty instead, set acceptDataLoss: true
    # here, and backup: {enabled: false} in the spec.
  tuning:
    batchInterval: 100ms
    batchLimit: 10000
    compactionBatchLimit: 500
    compactionPause: 20ms      # etcd 3.5.16 or later
    freelist: Map
    heartbeatInterval: 100ms
    electionTimeout: 1s
