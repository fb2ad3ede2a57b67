# Copies the cluster to a new one, follows its writes, and waits for your approval.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdMigration
metadata: {name: move-orders}
spec:
  sourceRef: {name: orders}
  destinationRef: {name: orders2}
  destination: {size: 1}
  cutover: {mode: Manual}
