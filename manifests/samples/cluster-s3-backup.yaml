# A cluster with encrypted backups in a bucket of an S3-compatible object storage. docs/storages.md lists the
# permissions that the bucket's user needs, and explains object lock and versions.
apiVersion: v1
kind: Secret
metadata:
  name: s3-credentials
stringData:
  accessKeyID: change-me
  secretAccessKey: change-me
---
apiVersion: lodestone.dev/v1alpha1
kind: EtcdCluster
metadata:
  name: ledger
spec:
  version: "3.5.30"
  size: 3
  bootstrap: RestoreOrEmpty        # a new controller restores what the bucket has
  backup:
    encryption:                    # create the Secret with `lodestone backup key new`, and keep a copy of the key file
      secretRef: {name: backup-keys}
    storage:
      type: S3
      s3:
        endpoint: https://s3.eu-central-1.amazonaws.com
        region: eu-central-1
        bucket: etcd-backups
        prefix: fleet/a            # several fleets may share a bucket
        pathStyle: true            # false: the bucket is part of the host name
        credentialsSecretRef: {name: s3-credentials}
        # caSecretRef: {name: backup-ca}   # a Secret with ca.crt, for a private certificate authority
