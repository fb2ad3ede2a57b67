# The user "prometheus" may find members and read their metrics and those of the controller, and nothing else.
apiVersion: lodestone.dev/v1alpha1
kind: Role
metadata: {name: metrics}
spec:
  rules:
  - {verbs: [get], paths: [/metrics]}
  - {verbs: [get], resources: [etcdclusters/metrics]}
---
apiVersion: lodestone.dev/v1alpha1
kind: RoleBinding
metadata: {name: prometheus}
spec:
  role: metrics
  subjects: [{kind: User, name: prometheus}]
