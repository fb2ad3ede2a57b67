# Turns on etcd's corruption check in the clusters of a team: test clusters first, production last and only at night.
# `lodestone rollout start -f rollout.yaml --dry-run` shows each cluster's wave and every obstacle.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdRollout
metadata:
  name: corruption-check
spec:
  selector: {team: shop}
  change:                    # or `version: "3.5.30"`, or both
    patch:
      args: {experimental-corrupt-check-time: 1h}
  waves:
    - {name: test, selector: {env: test}, atOnce: 5}
    - {name: early, percent: 25, atOnce: 2, soak: 1h}      # of the clusters that are neither test nor prod
    - {name: others, percent: 100, atOnce: 5, soak: 1h}
    - name: prod
      selector: {env: prod}
      approval: true         # `lodestone rollout approve corruption-check`
      windows: [{schedule: "0 1 * * 1-4", duration: 3h}]   # UTC
      soak: 24h
  stopWhen:
    lasting: 2m
    ignoredFindings: [DrillOverdue]
