# Moves a live cluster to a new one with the same revisions, leases and users. The migration creates the destination.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdMigration
metadata:
  name: orders-to-orders2
  namespace: default
spec:
  sourceRef:
    name: orders
  destinationRef:
    name: orders2
  # Settings that are not given are those of the source.
  destination:
    version: 3.5.30
    size: 3
  method: Exact
  cutover:
    # Manual waits for "lodestone migrate approve"; Automatic cuts over when it is ready; Never keeps a standby.
    mode: Manual
    # Undo a cut-over that takes longer, and retry it later.
    maxPause: 30s
    # The source is retired, so that a forgotten client gets an error.
    source: Frozen
  # For this time, the changes of the destination are recorded, so that a rollback keeps them.
  rollbackWindow: 24h
