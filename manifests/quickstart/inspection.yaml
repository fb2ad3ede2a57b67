# Compares the revisions, key counts and values of the members. Each cluster also has three inspections by default.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdInspection
metadata: {name: orders-often}
spec:
  clusterRef: {name: orders}
  type: Consistency
  interval: 30s
