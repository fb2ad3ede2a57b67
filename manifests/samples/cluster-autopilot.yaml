# A cluster whose quota, memory and CPU follow its load; see docs/resources.md.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdCluster
metadata:
  name: sessions
spec:
  version: "3.5.30"
  size: 3
  resources: {cpu: 500m, memory: 512Mi}   # the members start with these
  autopilot:
    mode: Apply                # Advise only shows advice in the status
    maxQuota: 8Gi              # a value without an upper bound is not changed
    minMemory: 256Mi           # without it, never less than spec.resources.memory
    maxMemory: 16Gi
    maxCPU: 4
    coolDown: 6h               # a kill for memory and a nearly full database do not wait
