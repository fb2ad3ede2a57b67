# Limits the events of a Kubernetes cluster to 20 requests a second, and to 1 when a read scans more than 1,000 keys or
# the database is 90 % full. `lodestone get etp events -o yaml` shows what each rule would delay and reject.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdTrafficPolicy
metadata:
  name: events
spec:
  gatewayRef: {name: k8s}
  mode: Observe              # only counts; Enforce delays and rejects
  exempt: [Kubernetes]       # its health check, its leases and its compaction
  classes:
    - {name: normal, rate: 20, burst: 20, maxWait: 5s}
    - {name: strict, rate: 1, burst: 1, maxInFlight: 1, bytesPerSecond: 20Mi}
  rules:                     # the matching rule with the highest priority applies
    - name: events
      priority: 1
      class: normal
      prefix: /registry/events/
      bucketPer: {prefixDepth: 3}     # for each namespace
    - name: scans
      priority: 5
      class: strict
      prefix: /registry/events/
      verbs: [Range]
      when: {scannedKeys: 1000}
    - name: full
      priority: 8
      class: strict
      prefix: /registry/events/
      verbs: [Put]
      when: {quotaUsedPercent: 90}
