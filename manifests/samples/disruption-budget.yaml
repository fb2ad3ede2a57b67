# Limits how many members of all clusters are restarted with new settings, moved or defragmented at once.
# `lodestone budget` shows the use, and which clusters wait.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdDisruptionBudget
metadata:
  name: default              # the fleet has one budget
spec:
  perHost: 1                 # a move counts on both machines
  perZone: 5
  total: 10                  # 0 holds all planned work
