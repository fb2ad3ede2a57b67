# A cluster in one city, with a copy of all its data in another one. The labels are those of EtcdHost records.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdCluster
metadata:
  name: payments
spec:
  version: "3.5.30"
  size: 3
  placement:
    hostSelector:
      city: berlin
  learners:
    hostSelector:
      city: munich
    maxLag: 1m
