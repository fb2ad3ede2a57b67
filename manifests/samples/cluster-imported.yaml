# A cluster that another system runs, with TLS and an etcd user. Lodestone probes it, compares the data of its
# members, and backs it up.
apiVersion: v1
kind: Secret
metadata:
  name: core-etcd-tls
stringData:
  ca.crt: |
    -----BEGIN CERTIFICATE-----
    the certificates to trust
    -----END CERTIFICATE-----
  tls.crt: |
    -----BEGIN CERTIFICATE-----
    our client certificate, if members ask for one
    -----END CERTIFICATE-----
  tls.key: |
    -----BEGIN PRIVATE KEY-----
    its key
    -----END PRIVATE KEY-----
---
apiVersion: v1
kind: Secret
metadata:
  name: core-etcd-user
stringData:
  username: root
  password: change-me
---
apiVersion: lodestone.dev/v1alpha1
kind: EtcdCluster
metadata:
  name: core
spec:
  provider: Imported
  endpoints:                   # one is enough to find the others; Lodestone connects to each member
    - https://etcd-0.core.example:2379
    - https://etcd-1.core.example:2379
  endpointMap:                 # for members behind address translation
    - advertised: https://etcd-2.internal:2379
      reachable: https://etcd-2.core.example:2379
  tls:
    secretRef: {name: core-etcd-tls}
    serverName: etcd.core.example
  auth:
    secretRef: {name: core-etcd-user}
  backup:                      # an Imported cluster gets backups only if you ask
    interval: 1h
