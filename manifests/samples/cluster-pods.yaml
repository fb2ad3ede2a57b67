# A cluster of three members in Pods, with TLS and backups. The Helm chart creates the pool, or see pool.yaml.
# In Kubernetes, clients use the Service default-orders and the Secret default-orders-client.
# The backups are in the controller's directory; see cluster-s3-backup.yaml for S3.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdCluster
metadata:
  name: orders
spec:
  version: "3.5.30"            # one of the pool's etcdImages, or added with: lodestone etcd add
  size: 3
  placement:
    pool: kubernetes
  storage:
    quota: 2Gi                 # each claim gets three times as much, and 1Gi
