# One stable address in front of the cluster "orders". "lodestone expose orders --replicas 2" creates the same.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdGateway
metadata:
  name: orders
  namespace: default
spec:
  # A migration switches the gateway to its destination. The former name is then ignored here.
  clusterRef:
    name: orders
  # Clients list the addresses of all instances: "lodestone endpoints orders" prints them.
  replicas: 2
  # Leader sends all requests to the leader; Balanced sends ranges and watches to followers.
  routing: Leader
  # Requests wait this long for a leader, or for the end of a cut-over.
  hold:
    maxWait: 10s
    maxBytes: 64Mi
