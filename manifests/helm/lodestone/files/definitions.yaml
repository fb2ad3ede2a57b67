# `make reference` writes this file from the lists of fields.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: etcdclusters.lodestone.dev
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  group: lodestone.dev
  scope: Namespaced
  names:
    kind: EtcdCluster
    listKind: EtcdClusterList
    plural: etcdclusters
    singular: etcdcluster
    shortNames:
    - ec
    categories:
    - etcd
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Phase
      type: string
      jsonPath: .status.columns.phase
      description: The phase of the cluster.
      priority: 0
    - name: Ready
      type: string
      jsonPath: .status.columns.ready
      description: The number of serving and of all voting members.
      priority: 0
    - name: Leader
      type: string
      jsonPath: .status.columns.leader
      description: The leader.
      priority: 0
    - name: Version
      type: string
      jsonPath: .status.columns.version
      description: The etcd version.
      priority: 0
    - name: Consistency
      type: string
      jsonPath: .status.columns.consistency
      description: The last verdict of the consistency inspection.
      priority: 0
    - name: Last Backup
      type: date
      jsonPath: .status.columns.lastBackup
      description: The time since the newest good backup was completed.
      priority: 0
    - name: Provider
      type: string
      jsonPath: .status.columns.provider
      description: Whether Lodestone runs the members (Local) or not (Imported).
      priority: 1
    - name: Accepted
      type: string
      jsonPath: .status.conditions[?(@.type=="Accepted")].status
      description: Whether the record has this spec.
      priority: 0
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
      description: The time since the resource was created.
      priority: 0
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      description: The message of Ready.
      priority: 1
    schema:
      openAPIV3Schema:
        type: object
        description: One etcd cluster. With provider Local, Lodestone runs its members as processes on the controller's machine; with provider Imported, it inspects and backs up a cluster that runs elsewhere.
        required:
        - spec
        properties:
          apiVersion:
            type: string
          kind:
            type: string
          metadata:
            type: object
          spec:
            type: object
            properties:
              provider:
                type: string
                enum:
                - Local
                - Imported
                x-kubernetes-validations:
                - rule: self == oldSelf
                  message: cannot change; create a new resource
                description: "Local: Lodestone runs the members on its machines. Imported: they run elsewhere."
              version:
                type: string
                description: The etcd version to run, such as "3.4.23". Local only.
              downgradeFrom:
                type: string
                description: The etcd version that the cluster leaves for a lower spec.version. Local only. Without it, a lower version is rejected. Each value permits only the first write that sets it, so it can stay in the manifest. To leave the same version again, add a number, such as "3.5.30@2".
              size:
                type: integer
                format: int64
                enum:
                - 1
                - 3
                - 5
                - 7
                description: "The number of voting members: 1, 3, 5 or 7. Local only; 3 if not given. A new member joins as a learner, and gets a vote when it lacks less than 1,000 revisions. A smaller size first removes members that are down, then those with wrong data, then those with the highest numbers."
              endpoints:
                type: array
                items:
                  type: string
                x-kubernetes-list-type: atomic
                description: Client URLs through which the members are found. Imported only.
              endpointMap:
                type: array
                items:
                  type: object
                  properties:
                    advertised:
                      type: string
                      description: The client URL that the member advertises in the member list.
                    reachable:
                      type: string
                      description: The URL to connect to instead.
                  required:
                  - advertised
                  - reachable
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - advertised
                description: Addresses to use instead of advertised client URLs, as behind address translation.
              metricsURLs:
                type: array
                items:
                  type: string
                x-kubernetes-list-type: atomic
                description: URLs at which the members serve /metrics (--listen-metrics-urls), if their client ports do not, as with k3s and RKE2. One for each member, in any order. Imported only.
              tls:
                type: object
                properties:
                  enabled:
                    type: boolean
                    description: False turns this off. A manifest that only omits it keeps what the record has.
                  automatic:
                    type: boolean
                    description: Whether Lodestone creates and renews an authority and all certificates of the cluster. Local only. Certificates are renewed in the last third of their year. A new authority is trusted for 30 days before it signs anything, so clients that read their Secret again never fail.
                  secretRef:
                    type: object
                    properties:
                      name:
                        type: string
                        description: The record's name, in the same namespace.
                    required:
                    - name
                    description: A Secret with ca.crt and, for client certificates, tls.crt and tls.key. The members of a Local cluster use this certificate themselves.
                  serverName:
                    type: string
                    description: The host name in the members' certificates, if it differs from the host in their URLs. Imported only.
                  insecureSkipVerify:
                    type: boolean
                    description: Whether any server certificate is accepted; for tests only. Imported only.
                description: "How connections to the members are encrypted. A new Local cluster gets automatic certificates. Members that other machines reach have TLS also with enabled: false."
              auth:
                type: object
                properties:
                  secretRef:
                    type: object
                    properties:
                      name:
                        type: string
                        description: The record's name, in the same namespace.
                    required:
                    - name
                    description: A Secret with username and password. Required unless enabled is false.
                  enabled:
                    type: boolean
                    description: Whether Lodestone enables etcd's authentication and manages users and roles. The Secret then contains the user root, and is created if it does not exist. Local only. Only false turns it off again.
                  users:
                    type: array
                    items:
                      type: object
                      properties:
                        name:
                          type: string
                          description: The name of the user.
                        secretRef:
                          type: object
                          properties:
                            name:
                              type: string
                              description: The record's name, in the same namespace.
                          required:
                          - name
                          description: A Secret with the password, which is created if it does not exist. Without it, the user logs in with a client certificate.
                        roles:
                          type: array
                          items:
                            type: string
                          x-kubernetes-list-type: set
                          description: The names of the user's roles.
                      required:
                      - name
                    x-kubernetes-list-type: map
                    x-kubernetes-list-map-keys:
                    - name
                    description: The users. Local only. Users and roles that others made in etcd stay. During an upgrade of etcd, changes wait and the former passwords stay valid, because members of 3.4 would store an empty password.
                  roles:
                    type: array
                    items:
                      type: object
                      properties:
                        name:
                          type: string
                          description: The name of the role.
                        permissions:
                          type: array
                          items:
                            type: object
                            properties:
                              access:
                                type: string
                                enum:
                                - Read
                                - Write
                                - ReadWrite
                                description: Read, Write or ReadWrite.
                              key:
                                type: string
                                description: The key, if the permission is for one key.
                              prefix:
                                type: string
                                description: The prefix of the keys; an empty prefix means all keys.
                          x-kubernetes-list-type: atomic
                          description: The keys that users with this role may read or write.
                      required:
                      - name
                    x-kubernetes-list-type: map
                    x-kubernetes-list-map-keys:
                    - name
                    description: The roles. Local only.
                description: The etcd user for requests, and the users and roles of a Local cluster.
              storage:
                type: object
                properties:
                  quota:
                    example: 8Gi
                    pattern: ^[0-9.]+([KMGTP]i|[kMGT])?$
                    x-kubernetes-int-or-string: true
                    description: "The database size at which etcd rejects writes; 2Gi if not given. It can be raised later: the members then restart one after the other. It cannot be less than the size of the database."
                  walPath:
                    type: string
                    description: "A directory on another disk, in which each member gets a directory for its write-ahead log. Use a directory inside the disk, not its mount point: a disk that is not mounted would look like lost data. It must exist on every machine of the cluster, and the user of the service must be able to write to it. After a change, the members restart one after the other and move their logs. Needs rights in all namespaces, unless a cluster of the namespace has the same path."
                  medium:
                    type: string
                    enum:
                    - Disk
                    - Memory
                    description: Where the members keep their data; Disk if not given. Memory (/dev/shm) needs spec.backup or acceptDataLoss. If most members lose their data, as after a restart of their machines, the controller creates the cluster again from a remaining member or the newest backup, with a higher revision. After a change, the members restart one after the other and move their data. Each member reserves its quota and 384Mi in /dev/shm.
                  acceptDataLoss:
                    type: boolean
                    description: Whether a cluster with medium Memory may start again without any data if no backup exists. Like a new cluster, it then needs no password until the controller has applied spec.auth again.
                description: How much data the members keep, and where. Local only.
              resources:
                type: object
                properties:
                  cpu:
                    example: 500m
                    x-kubernetes-preserve-unknown-fields: true
                    description: The processor time in cores, such as 2 or 500m. A member that needs more becomes slower. GOMAXPROCS is this number, rounded up.
                  memory:
                    example: 8Gi
                    pattern: ^[0-9.]+([KMGTP]i|[kMGT])?$
                    x-kubernetes-int-or-string: true
                    description: The memory, such as 2Gi. The kernel kills a member that needs more. GOMEMLIMIT is 80 % of it, or 50 % with storage.medium Memory, whose files count too.
                description: The processor time and the memory of each member. Local only. Machines reserve these amounts, and enforce them where systemd delegates cgroups to the service (condition ResourcesEnforced). After a change, the members restart one after the other. After a kill for memory, a higher limit applies at once.
              tuning:
                type: object
                properties:
                  batchInterval:
                    type: string
                    example: 30s
                    pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                    description: The longest time for which writes are collected before the database commits them; 100ms if not given. Collected writes are safe in the write-ahead log.
                  batchLimit:
                    type: integer
                    format: int64
                    minimum: 1
                    maximum: 1000000
                    description: The largest number of writes that are collected; 10000 if not given.
                  compactionBatchLimit:
                    type: integer
                    format: int64
                    minimum: 10
                    maximum: 1000000
                    description: The number of revisions that a compaction removes at once, while writes wait; 1000 if not given.
                  compactionPause:
                    type: string
                    example: 30s
                    pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                    description: The pause between two batches of a compaction; 10ms if not given. Needs etcd 3.5.16 or later.
                  freelist:
                    type: string
                    enum:
                    - Array
                    - Map
                    description: How the free pages of the database are kept. Map is faster with many of them. If not given, Array in etcd 3.4 and Map later.
                  heartbeatInterval:
                    type: string
                    example: 30s
                    pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                    description: The time between two heartbeats of the leader, about the round trip between members; 100ms if not given.
                  electionTimeout:
                    type: string
                    example: 30s
                    pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                    description: How long a follower waits for a heartbeat before it starts an election; at least 5 heartbeats, and 1s if not given.
                description: Settings of etcd that have the same name for every version. Local only. After a change, the members restart one after the other.
              placement:
                type: object
                properties:
                  hostSelector:
                    type: object
                    additionalProperties:
                      type: string
                    description: The labels that a machine must have to get members of the cluster.
                  pool:
                    type: string
                    description: The EtcdHostPool in which each member gets a Pod, instead of a machine. After a change, the members move one after the other; for that, Pods and machines must reach each other's names and addresses.
                  replaceAfter:
                    type: string
                    example: 30s
                    pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                    description: How long a machine may be away before its members are replaced on other machines.
                description: On which machines the members run. Local only.
              learners:
                type: object
                properties:
                  count:
                    type: integer
                    format: int64
                    minimum: 1
                    maximum: 3
                    description: The number of learners. etcd 3.4 and 3.5 allow one; with 3.6, set max-learners in spec.args for more. A new voting member joins as a learner too. If etcd has no room for it, a learner leaves meanwhile, keeps its data for a recovery, and then copies all data again.
                  hostSelector:
                    type: object
                    additionalProperties:
                      type: string
                    description: The labels that a machine must have to get a learner. Such machines get no new voting members while the cluster has other machines.
                  pool:
                    type: string
                    description: The EtcdHostPool in which each learner gets a Pod. Without it and without hostSelector, that of spec.placement.pool.
                  maxLag:
                    type: string
                    example: 30s
                    pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                    description: How old the data of a learner may be before the health inspection has a finding.
                  backups:
                    type: boolean
                    description: Whether backups are taken from a learner that has all confirmed writes; otherwise a voting member is used. A learner sends no snapshot before etcd 3.4.28. The data passes through the controller.
                description: "Members that copy all data, with users and leases, but never vote and serve no clients: a copy in another city, from which `lodestone recover` creates the cluster again. Local only."
              args:
                type: object
                additionalProperties:
                  type: string
                description: "Additional etcd flags by name, without the leading dashes. Local only. Flags that the etcd version does not know are rejected. After a change, the first member gets its former flags back if it does not serve within 90 s, or 15 minutes while it reads a large database. The members of a new cluster have no former flags: they wait for a correction, and keep their data."
              bootstrap:
                type: string
                enum:
                - RestoreOrEmpty
                - Empty
                description: "What a new cluster does if the storage or a copy in spec.backup has backups of its namespace and name. RestoreOrEmpty: it gets their latest state, with the key of spec.backup.encryption, and starts empty if there are none; it waits while the former cluster answers or writes. Empty: it starts empty. If not given, it waits beside backups that this controller never knew. Local only. It has no effect with spec.restore, or once the cluster has members."
              restore:
                type: object
                properties:
                  migrationRef:
                    type: object
                    properties:
                      name:
                        type: string
                        description: The record's name, in the same namespace.
                    required:
                    - name
                    description: An EtcdMigration in the same namespace that copies the data from another cluster; the controller sets it.
                  backupRef:
                    type: object
                    properties:
                      name:
                        type: string
                        description: The record's name, in the same namespace.
                    required:
                    - name
                    description: The EtcdBackup to restore, in the same namespace.
                  snapshot:
                    type: object
                    properties:
                      name:
                        type: string
                        description: The name of the file, for messages.
                      size:
                        type: integer
                        format: int64
                        minimum: 1
                        maximum: 9223372036854775807
                        description: The size of the plain snapshot in bytes, with the checksum at its end.
                      sha256:
                        type: string
                        description: The SHA-256 of the plain snapshot, as sha256sum prints it.
                    required:
                    - size
                    - sha256
                    description: A snapshot file, such as snapshot.db of etcdctl, that "lodestone restore --from-file" sends.
                  storage:
                    type: object
                    properties:
                      type:
                        type: string
                        enum:
                        - Directory
                        - S3
                        - Rclone
                        description: "The type of storage: Directory, S3 or Rclone."
                      path:
                        type: string
                        description: The absolute path of the directory; the controller's own backup directory if not given. Directory only.
                      s3:
                        type: object
                        properties:
                          endpoint:
                            type: string
                            description: The URL of the server, such as "https://s3.eu-central-1.amazonaws.com".
                          bucket:
                            type: string
                            description: The bucket, which must exist.
                          prefix:
                            type: string
                            description: The prefix of all object keys, such as "fleet/a"; the root of the bucket if not given.
                          region:
                            type: string
                            description: The region, which is part of the signature of requests.
                          pathStyle:
                            type: boolean
                            description: Whether the bucket name is in the path of URLs; otherwise it is part of the host name, as it always is at the endpoints of Alibaba OSS and Tencent COS.
                          credentialsSecretRef:
                            type: object
                            properties:
                              name:
                                type: string
                                description: The record's name, in the same namespace.
                            required:
                            - name
                            description: "A Secret with accessKeyID, secretAccessKey and, for temporary credentials, sessionToken; it is read at each use. Without it, the controller uses its own credentials, but only for the buckets of its option --s3-bucket: keys, web identity, an assumed role, container credentials or credential_process, as its environment and the files in ~/.aws name them. It never asks the instance metadata service."
                          proxy:
                            type: string
                            description: The URL of the HTTP proxy, such as "http://proxy:3128". If not given, https_proxy, http_proxy and no_proxy of the controller's environment apply. Connections to members never use a proxy.
                          caSecretRef:
                            type: object
                            properties:
                              name:
                                type: string
                                description: The record's name, in the same namespace.
                            required:
                            - name
                            description: "A Secret with ca.crt: the certificate authorities to trust instead of those of the system."
                          allowInsecure:
                            type: boolean
                            description: Whether an http endpoint on another machine is allowed; backups are then sent unencrypted over the network.
                          lock:
                            type: object
                            properties:
                              enabled:
                                type: boolean
                                description: False turns this off. A manifest that only omits it keeps what the record has.
                              mode:
                                type: string
                                enum:
                                - Governance
                                - Compliance
                                description: Governance, which users with the permission s3:BypassGovernanceRetention can remove, or Compliance, which no user can remove. A new lock has Governance.
                              duration:
                                type: string
                                example: 30s
                                pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                                description: How long each object is locked after it is written, such as "168h".
                            description: The object lock for new backups and segments of the change log; the bucket must have object lock enabled. If not given, the default retention of the bucket applies.
                          appendOnly:
                            type: boolean
                            description: Whether the controller never deletes objects, as for credentials that cannot delete. Retention then removes only the records, and a lifecycle rule of the bucket must remove the objects.
                        required:
                        - endpoint
                        - bucket
                        description: The bucket and how to access it. S3 only.
                      rclone:
                        type: object
                        properties:
                          remote:
                            type: string
                            description: The name of a remote in the controller's --rclone-config, which --rclone-remote grants to this namespace.
                          path:
                            type: string
                            description: The relative path in the remote, such as "container/fleet"; the root of the remote if not given.
                        required:
                        - remote
                        description: The remote of rclone and the path in it. Rclone only.
                    description: The storage of the backup, if it has no record here; needs cluster, and backup or latest.
                  cluster:
                    type: object
                    properties:
                      namespace:
                        type: string
                        description: The namespace; the new cluster's if not given.
                      name:
                        type: string
                        description: The name of the cluster.
                      incarnation:
                        type: string
                        description: The incarnation; required if the storage has several, and the point does not show which one is meant.
                    required:
                    - name
                    description: The cluster that the backup was made of, by the name of its record.
                  backup:
                    type: string
                    description: The name of the backup in the storage.
                  latest:
                    type: boolean
                    description: "Whether to restore the newest state in the storage: the newest backup, and the change log after it."
                  revision:
                    type: integer
                    format: int64
                    minimum: 1
                    maximum: 9223372036854775807
                    description: The revision to restore; needs a change log that starts at an earlier backup.
                  time:
                    type: string
                    format: date-time
                    description: The point in time to restore to, such as 2026-11-21T14:00:00Z; needs a change log that starts at an earlier backup. It means the last revision that the controller had seen by then, by its clock. If that clock was set back and the time means two revisions, the restore is rejected and names both. A time after the end of the log is accepted only if nothing has changed since.
                  revisionBump:
                    type: integer
                    format: int64
                    minimum: 0
                    maximum: 1000000000000
                    description: By how much to increase the revision of the new cluster. All earlier revisions are compacted, so that clients which saw later revisions of the old cluster read everything again. If not given, 1000000000 for the data of Kubernetes or under the name of the source, and otherwise 0; 0 keeps the revision.
                  inherit:
                    type: boolean
                    description: Whether the controller fills the fields that the spec leaves open with the settings of the source, from its record or from the backup. True if not given. Later manifests that omit such a field keep it. It covers tls, auth, storage.quota, resources, tuning, args, placement, backup, inspections, repair, maintenance, deletionProtection and the labels. An Imported source passes on TLS, and the quota and flags that its members show; without a known quota, a database above 1.6 GiB gets twice its size.
                  without:
                    type: array
                    items:
                      type: string
                    x-kubernetes-list-type: atomic
                    description: The fields of the spec in which the cluster is meant to have less than its source, such as tls, or args.NAME for one flag. They are not inherited and not reported. With tls or backup, the cluster does not get those of a new cluster either.
                  encryption:
                    type: object
                    properties:
                      secretRef:
                        type: object
                        properties:
                          name:
                            type: string
                            description: The record's name, in the same namespace.
                        required:
                        - name
                        description: A Secret with keys of 32 bytes each; its entry "current" names the key for new backups.
                    required:
                    - secretRef
                    description: The encryption of the backup; that of the EtcdBackup if not given.
                description: The backup that a new cluster is restored from. Local only; cannot be added later.
              backup:
                type: object
                properties:
                  enabled:
                    type: boolean
                    description: False turns this off. A manifest that only omits it keeps what the record has.
                  interval:
                    type: string
                    example: 30s
                    pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                    description: The interval between backups, counted from the newest good backup; at first 1h.
                  schedule:
                    type: string
                    description: The times of backups, as a cron line of five fields in UTC.
                  jitter:
                    type: string
                    example: 30s
                    pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                    description: The longest delay of a scheduled backup. Each cluster always has the same delay, so that backups of many clusters do not start at the same time.
                  storage:
                    type: object
                    properties:
                      type:
                        type: string
                        enum:
                        - Directory
                        - S3
                        - Rclone
                        description: "The type of storage: Directory, S3 or Rclone."
                      path:
                        type: string
                        description: The absolute path of the directory; the controller's own backup directory if not given. Directory only.
                      s3:
                        type: object
                        properties:
                          endpoint:
                            type: string
                            description: The URL of the server, such as "https://s3.eu-central-1.amazonaws.com".
                          bucket:
                            type: string
                            description: The bucket, which must exist.
                          prefix:
                            type: string
                            description: The prefix of all object keys, such as "fleet/a"; the root of the bucket if not given.
                          region:
                            type: string
                            description: The region, which is part of the signature of requests.
                          pathStyle:
                            type: boolean
                            description: Whether the bucket name is in the path of URLs; otherwise it is part of the host name, as it always is at the endpoints of Alibaba OSS and Tencent COS.
                          credentialsSecretRef:
                            type: object
                            properties:
                              name:
                                type: string
                                description: The record's name, in the same namespace.
                            required:
                            - name
                            description: "A Secret with accessKeyID, secretAccessKey and, for temporary credentials, sessionToken; it is read at each use. Without it, the controller uses its own credentials, but only for the buckets of its option --s3-bucket: keys, web identity, an assumed role, container credentials or credential_process, as its environment and the files in ~/.aws name them. It never asks the instance metadata service."
                          proxy:
                            type: string
                            description: The URL of the HTTP proxy, such as "http://proxy:3128". If not given, https_proxy, http_proxy and no_proxy of the controller's environment apply. Connections to members never use a proxy.
                          caSecretRef:
                            type: object
                            properties:
                              name:
                                type: string
                                description: The record's name, in the same namespace.
                            required:
                            - name
                            description: "A Secret with ca.crt: the certificate authorities to trust instead of those of the system."
                          allowInsecure:
                            type: boolean
                            description: Whether an http endpoint on another machine is allowed; backups are then sent unencrypted over the network.
                          lock:
                            type: object
                            properties:
                              enabled:
                                type: boolean
                                description: False turns this off. A manifest that only omits it keeps what the record has.
                              mode:
                                type: string
                                enum:
                                - Governance
                                - Compliance
                                description: Governance, which users with the permission s3:BypassGovernanceRetention can remove, or Compliance, which no user can remove. A new lock has Governance.
                              duration:
                                type: string
                                example: 30s
                                pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                                description: How long each object is locked after it is written, such as "168h".
                            description: The object lock for new backups and segments of the change log; the bucket must have object lock enabled. If not given, the default retention of the bucket applies.
                          appendOnly:
                            type: boolean
                            description: Whether the controller never deletes objects, as for credentials that cannot delete. Retention then removes only the records, and a lifecycle rule of the bucket must remove the objects.
                        required:
                        - endpoint
                        - bucket
                        description: The bucket and how to access it. S3 only.
                      rclone:
                        type: object
                        properties:
                          remote:
                            type: string
                            description: The name of a remote in the controller's --rclone-config, which --rclone-remote grants to this namespace.
                          path:
                            type: string
                            description: The relative path in the remote, such as "container/fleet"; the root of the remote if not given.
                        required:
                        - remote
                        description: The remote of rclone and the path in it. Rclone only.
                    description: Where backups are stored.
                  compression:
                    type: string
                    enum:
                    - zstd
                    - none
                    description: "The compression of the stored data: zstd or none."
                  encryption:
                    type: object
                    properties:
                      enabled:
                        type: boolean
                        description: False turns this off. A manifest that only omits it keeps what the record has.
                      secretRef:
                        type: object
                        properties:
                          name:
                            type: string
                            description: The record's name, in the same namespace.
                        required:
                        - name
                        description: A Secret with keys of 32 bytes each; its entry "current" names the key for new backups.
                    description: "The encryption of the stored data. A storage or a copy outside the controller's own directory needs a key, or enabled: false; then everyone with access to the storage can read the data."
                  copiedKey:
                    type: string
                    description: The name of the current key, with which you confirm that you have a copy of it on another machine. Until then, the report warns (BackupKeyNotCopied).
                  retention:
                    type: object
                    properties:
                      keepLast:
                        type: integer
                        format: int64
                        minimum: 1
                        maximum: 100000
                        description: How many of the newest good backups to keep; at first 24.
                      hourly:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 100000
                        description: For how many hours to keep the last backup of each, in UTC.
                      daily:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 100000
                        description: For how many days to keep the last backup of each, in UTC; at first 7.
                      weekly:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 100000
                        description: For how many weeks, from Monday, to keep the last backup of each.
                      monthly:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 100000
                        description: For how many months to keep the last backup of each.
                      yearly:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 100000
                        description: For how many years to keep the last backup of each.
                    description: How many backups are kept. The newest good backup, the one with the highest revision and those made on demand are always kept. Backups in a former storage count too. Segments of the change log that no backup needs are removed.
                  copies:
                    type: array
                    items:
                      type: object
                      properties:
                        enabled:
                          type: boolean
                          description: False turns this off. A manifest that only omits it keeps what the record has.
                        name:
                          type: string
                          description: The name of the copy in reports, such as "offsite".
                        storage:
                          type: object
                          properties:
                            type:
                              type: string
                              enum:
                              - Directory
                              - S3
                              - Rclone
                              description: "The type of storage: Directory, S3 or Rclone."
                            path:
                              type: string
                              description: The absolute path of the directory; the controller's own backup directory if not given. Directory only.
                            s3:
                              type: object
                              properties:
                                endpoint:
                                  type: string
                                  description: The URL of the server, such as "https://s3.eu-central-1.amazonaws.com".
                                bucket:
                                  type: string
                                  description: The bucket, which must exist.
                                prefix:
                                  type: string
                                  description: The prefix of all object keys, such as "fleet/a"; the root of the bucket if not given.
                                region:
                                  type: string
                                  description: The region, which is part of the signature of requests.
                                pathStyle:
                                  type: boolean
                                  description: Whether the bucket name is in the path of URLs; otherwise it is part of the host name, as it always is at the endpoints of Alibaba OSS and Tencent COS.
                                credentialsSecretRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: The record's name, in the same namespace.
                                  required:
                                  - name
                                  description: "A Secret with accessKeyID, secretAccessKey and, for temporary credentials, sessionToken; it is read at each use. Without it, the controller uses its own credentials, but only for the buckets of its option --s3-bucket: keys, web identity, an assumed role, container credentials or credential_process, as its environment and the files in ~/.aws name them. It never asks the instance metadata service."
                                proxy:
                                  type: string
                                  description: The URL of the HTTP proxy, such as "http://proxy:3128". If not given, https_proxy, http_proxy and no_proxy of the controller's environment apply. Connections to members never use a proxy.
                                caSecretRef:
                                  type: object
                                  properties:
                                    name:
                                      type: string
                                      description: The record's name, in the same namespace.
                                  required:
                                  - name
                                  description: "A Secret with ca.crt: the certificate authorities to trust instead of those of the system."
                                allowInsecure:
                                  type: boolean
                                  description: Whether an http endpoint on another machine is allowed; backups are then sent unencrypted over the network.
                                lock:
                                  type: object
                                  properties:
                                    enabled:
                                      type: boolean
                                      description: False turns this off. A manifest that only omits it keeps what the record has.
                                    mode:
                                      type: string
                                      enum:
                                      - Governance
                                      - Compliance
                                      description: Governance, which users with the permission s3:BypassGovernanceRetention can remove, or Compliance, which no user can remove. A new lock has Governance.
                                    duration:
                                      type: string
                                      example: 30s
                                      pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                                      description: How long each object is locked after it is written, such as "168h".
                                  description: The object lock for new backups and segments of the change log; the bucket must have object lock enabled. If not given, the default retention of the bucket applies.
                                appendOnly:
                                  type: boolean
                                  description: Whether the controller never deletes objects, as for credentials that cannot delete. Retention then removes only the records, and a lifecycle rule of the bucket must remove the objects.
                              required:
                              - endpoint
                              - bucket
                              description: The bucket and how to access it. S3 only.
                            rclone:
                              type: object
                              properties:
                                remote:
                                  type: string
                                  description: The name of a remote in the controller's --rclone-config, which --rclone-remote grants to this namespace.
                                path:
                                  type: string
                                  description: The relative path in the remote, such as "container/fleet"; the root of the remote if not given.
                              required:
                              - remote
                              description: The remote of rclone and the path in it. Rclone only.
                          description: Where the copy is stored.
                        retention:
                          type: object
                          properties:
                            keepLast:
                              type: integer
                              format: int64
                              minimum: 1
                              maximum: 100000
                              description: How many of the newest good backups to keep; at first 24.
                            hourly:
                              type: integer
                              format: int64
                              minimum: 0
                              maximum: 100000
                              description: For how many hours to keep the last backup of each, in UTC.
                            daily:
                              type: integer
                              format: int64
                              minimum: 0
                              maximum: 100000
                              description: For how many days to keep the last backup of each, in UTC; at first 7.
                            weekly:
                              type: integer
                              format: int64
                              minimum: 0
                              maximum: 100000
                              description: For how many weeks, from Monday, to keep the last backup of each.
                            monthly:
                              type: integer
                              format: int64
                              minimum: 0
                              maximum: 100000
                              description: For how many months to keep the last backup of each.
                            yearly:
                              type: integer
                              format: int64
                              minimum: 0
                              maximum: 100000
                              description: For how many years to keep the last backup of each.
                          description: How many backups the copy keeps; as many as the first storage if not given. A backup made on demand is kept as long as its EtcdBackup exists, and then counts like a scheduled one.
                    x-kubernetes-list-type: atomic
                    description: "Further storages. Each gets the backups and the change log from the first storage, with the same bytes. Restores and reads of the past fall back to them, and trial restores take turns among them. To end a copy, list it with its name and enabled: false; an empty list ends all."
                  log:
                    type: object
                    properties:
                      enabled:
                        type: boolean
                        description: False turns this off. A manifest that only omits it keeps what the record has.
                      interval:
                        type: string
                        example: 30s
                        pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                        description: How often changes are stored. Changes of the last interval are lost if all members are lost. It is 5s at first.
                      retention:
                        type: string
                        example: 30s
                        pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                        description: How far back any time can be restored. If it is not given, a new policy gets the time of its daily backups; a stored one without it keeps all changes since the oldest backup.
                    description: The change log, which stores every change between backups, so that any point in time can be restored.
                  drill:
                    type: object
                    properties:
                      enabled:
                        type: boolean
                        description: False turns this off. A manifest that only omits it keeps what the record has.
                      interval:
                        type: string
                        example: 30s
                        pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                        description: The interval between trial restores, counted from the end of the last one; at first 24h.
                      schedule:
                        type: string
                        description: The times of trial restores, as a cron line of five fields in UTC.
                      suspend:
                        type: boolean
                        description: Whether scheduled trial restores are suspended.
                    description: When trial restores are made. The first one restores the latest state as soon as a good backup exists; later ones draw a point from all that can be restored. One runs at a time in the whole fleet. A passed one is valid for two intervals, or 30 days without a schedule; then the report warns (DrillOverdue).
                  nodeFiles:
                    type: object
                    properties:
                      enabled:
                        type: boolean
                        description: False turns this off. A manifest that only omits it keeps what the record has.
                      secretRef:
                        type: object
                        properties:
                          name:
                            type: string
                            description: The record's name, in the same namespace.
                        required:
                        - name
                        description: The Secret that "lodestone import --keep-node-files" writes, with one entry for each node.
                    description: The certificate authorities, keys, encryption configuration and token of Kubernetes' control-plane nodes. If given, each backup contains them. This needs encryption.
                  suspend:
                    type: boolean
                    description: Whether scheduled backups are suspended.
                description: When backups are made, where they are stored and how many are kept. A new Local cluster gets hourly backups in the controller's own directory, the change log and a daily trial restore.
              inspections:
                type: object
                properties:
                  health:
                    type: object
                    properties:
                      enabled:
                        type: boolean
                        description: Whether the inspection is enabled.
                      interval:
                        type: string
                        example: 30s
                        pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                        description: The interval between two runs.
                      timeout:
                        type: string
                        example: 30s
                        pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                        description: The time limit of one run.
                      thresholds:
                        type: object
                        properties:
                          slowProbe:
                            type: string
                            example: 30s
                            pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                            description: The longest time for a probe; slower ones are a warning.
                          lag:
                            type: integer
                            format: int64
                            minimum: 1
                            maximum: 1000000000
                            description: The largest lag of a member in raft entries; more is the verdict Lagging.
                          quotaPercent:
                            type: integer
                            format: int64
                            minimum: 1
                            maximum: 100
                            description: The largest part of the quota that a database may use, in percent; more is a warning.
                        description: The limits beyond which a value is reported as a finding.
                    description: Whether every member serves, and whether the cluster has quorum. Members are observed at least once a minute.
                  consistency:
                    type: object
                    properties:
                      enabled:
                        type: boolean
                        description: Whether the inspection is enabled.
                      interval:
                        type: string
                        example: 30s
                        pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                        description: The interval between two runs.
                      timeout:
                        type: string
                        example: 30s
                        pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                        description: The time limit of one run.
                      thresholds:
                        type: object
                        properties:
                          slowProbe:
                            type: string
                            example: 30s
                            pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                            description: The longest time for a probe; slower ones are a warning.
                          lag:
                            type: integer
                            format: int64
                            minimum: 1
                            maximum: 1000000000
                            description: The largest lag of a member in raft entries; more is the verdict Lagging.
                          quotaPercent:
                            type: integer
                            format: int64
                            minimum: 1
                            maximum: 100
                            description: The largest part of the quota that a database may use, in percent; more is a warning.
                        description: The limits beyond which a value is reported as a finding.
                    description: Whether the members agree in revision, key count and values. With an interval of up to 10m, the default, members are also compared within a minute after one of them restarts or returns. Members that are too large for a hash within spec.holdLimit are compared by the hashes of their compactions, by their backups, or by snapshots, which are at most 36 intervals apart.
                  checkup:
                    type: object
                    properties:
                      enabled:
                        type: boolean
                        description: Whether the inspection is enabled.
                      interval:
                        type: string
                        example: 30s
                        pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                        description: The interval between two runs.
                      timeout:
                        type: string
                        example: 30s
                        pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                        description: The time limit of one run.
                      checks:
                        type: object
                        additionalProperties:
                          type: object
                          properties:
                            enabled:
                              type: boolean
                              description: Whether the check is enabled.
                            limits:
                              type: object
                              additionalProperties:
                                type: integer
                                format: int64
                              description: The limits that differ from their defaults, by name.
                        description: |-
                          The checks whose settings differ from their defaults, by name, such as `quota`.
                          - quota: how much of its quota a database uses, and when the quota will be reached. Limits: warningHours 24 (1 to 8760), criticalHours 4 (1 to 8760), usedPercent 80 (1 to 100).
                          - fragmentation: whether a database file near its quota is mostly free space. Limits: freePercent 50 (1 to 100), quotaPercent 70 (1 to 100).
                          - compaction: old revisions that nothing removes, or that two owners remove. Limits: revisions 10000 (1 to 1000000000), hours 26 (0 to 8760).
                          - raft: repeated changes of the leader, broken links between members, and writes that wait or fail. Limits: leaderChanges 4 (1 to 1000), pendingProposals 10 (1 to 1000000), failedProposals 5 (1 to 1000000).
                          - latency: slow disks, a slow network between members and busy CPUs; names the layer at fault. Limits: fsyncMilliseconds 128 (1 to 8192), commitMilliseconds 256 (1 to 8192), roundTripMilliseconds 50 (1 to 3276).
                          - requests: members that fail to answer requests, frequent password logins, and the prefixes that are written most. Limits: failedPercent 5 (1 to 100), writesPerSecond 1000 (1 to 10000000), watchMinutes 60 (0 to 10080), loginsPerMinute 200 (1 to 10000000).
                          - watches: watchers that stay behind, and events that their clients do not read. Limits: slowWatchers 1000 (1 to 100000000), pendingEvents 100 (1 to 1000000000).
                          - certificates: certificates of members and clients that expire soon. Limits: warningDays 21 (0 to 3650), criticalDays 7 (0 to 3650), authorityDays 90 (0 to 3650).
                          - version: members with different versions, unsupported versions, and versions with a grave defect.
                          - configuration: dangerous flags of members, and different or very large quotas.
                          - membership: members that were added but never started, and even numbers of voting members.
                          - backup: a newest backup with far fewer keys than one of the week before it. Limits: lostPercent 50 (1 to 100).
                          - v2store: keys in the v2 store, which no backup contains.
                          - skew: members with far more connections, requests, goroutines or memory than the others. Limits: factor 4 (2 to 1000), connections 150 (1 to 1000000), requestsPerSecond 1000 (1 to 10000000), goroutines 5000 (1 to 100000000), memoryMebibytes 1024 (1 to 1000000000).
                          - capacity: too few open files, too many requests, or too little CPU or memory if one member fails. Limits: requestsPerSecond 25000 (1 to 10000000), cpuPercent 90 (1 to 1000), memoryPercent 100 (1 to 1000).
                          - host: little free disk space or memory, slow or saturated disks, wrong clocks, transparent huge pages, and unsuitable file systems or mount options on the machines of Local clusters. Limits: diskMebibytes 1024 (1 to 1000000000), memoryMebibytes 128 (1 to 1000000000), fsyncMilliseconds 1000 (1 to 60000), clockMilliseconds 5000 (1000 to 86400000), hugePagesMebibytes 512 (0 to 1000000000).
                          - keyspace: what fills the database: large and often written keys, crowded prefixes and leases, cold data. Limits: valueKibibytes 1200 (1 to 1000000), prefixKeys 100000 (1 to 1000000000), writesPerMinute 600 (1 to 10000000), leaseKeys 2000 (1 to 1000000000), coldDays 30 (1 to 3650), coldMebibytes 512 (1 to 1000000), unreadMebibytes 64 (0 to 1000000), growthPercent 100 (1 to 1000000), refreshHours 24 (1 to 8760).
                          - metrics: members that answer but send no metrics, without which most checks cannot judge.
                    description: "Whether trouble is ahead: a catalogue of checks, such as quota, latency and certificates. Most findings open after two rounds and close after three without them. While the controller changes members, most checks rest, for an hour at most."
                description: The inspections of the cluster, with their intervals and thresholds.
              acceptedFindings:
                type: array
                items:
                  type: object
                  properties:
                    code:
                      type: string
                      description: The code of the finding, such as VersionDefective.
                    reason:
                      type: string
                      description: Why the finding is accepted, for other users.
                    until:
                      type: string
                      description: The last day, such as 2027-03-31, or the end as a time, such as "2027-03-31 18:00". Both are in UTC unless the time has a zone.
                  required:
                  - code
                  - reason
                  - until
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - code
                description: Findings that stay in the report, but do not count for the state, notifiers and alerts. Each counts again after its end, or if it gets worse than status.acceptedFindings. Repairs and guards ignore this.
              holdLimit:
                type: string
                example: 30s
                pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                description: The longest time for which one call of Lodestone may hold up the clients of a member; 100ms if not given. Lodestone estimates the worst case before a hash, a count, a far range or a watch from the past, and reads a snapshot if that is longer. A hash counts as 15 s for each GiB.
              repair:
                type: string
                enum:
                - Automatic
                - Manual
                description: "Automatic: damaged members are replaced, and their data is quarantined. Manual: they are only reported. Local only. With Manual, the controller still frees space, runs operations and reduces the size; new members, versions and settings wait for the repair."
              rehearseUpgrades:
                type: boolean
                description: Whether a newer etcd version is first started on a copy of each voting member's directory, without a network. No member gets the version unless all copies serve the same data as before. Local only.
              maintenance:
                type: object
                properties:
                  windows:
                    type: array
                    items:
                      type: object
                      properties:
                        schedule:
                          type: string
                          description: The start of the window, as a cron line of five fields in UTC.
                        duration:
                          type: string
                          example: 30s
                          pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                          description: The length of the window.
                      required:
                      - schedule
                    x-kubernetes-list-type: atomic
                    description: The times at which maintenance may start; at any time if there are none.
                  defragmentation:
                    type: object
                    properties:
                      freePercent:
                        type: integer
                        format: int64
                        minimum: 1
                        maximum: 99
                        description: The least part of the database file that is not in use, in percent.
                      freeSize:
                        example: 8Gi
                        pattern: ^[0-9.]+([KMGTP]i|[kMGT])?$
                        x-kubernetes-int-or-string: true
                        description: The least size that is not in use.
                    description: When members are defragmented, one after the other.
                  compaction:
                    type: object
                    properties:
                      keep:
                        type: string
                        example: 30s
                        pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                        description: How long old revisions are kept.
                      emergencyPercent:
                        type: integer
                        format: int64
                        minimum: 50
                        maximum: 100
                        description: The part of the quota in percent from which on old revisions are removed outside the windows too.
                    description: Which old revisions are removed.
                description: When and how the databases of the members are compacted and defragmented. The work stops until the next window if a member is slow, lags or does not serve, or if the leader changes.
              autopilot:
                type: object
                properties:
                  mode:
                    type: string
                    enum:
                    - "Off"
                    - Advise
                    - Apply
                    description: "Advise: the status shows advice. Apply: the controller also changes quota, memory and CPU within the bounds; Local only. Off: neither. With Advise and Off, the members keep what Apply has given them."
                  maxQuota:
                    example: 8Gi
                    pattern: ^[0-9.]+([KMGTP]i|[kMGT])?$
                    x-kubernetes-int-or-string: true
                    description: The highest quota. Without it, the quota is not changed. The quota is raised when the data uses 80 % of it, or would reach it within the time of two rolling restarts and 10 minutes.
                  minMemory:
                    example: 8Gi
                    pattern: ^[0-9.]+([KMGTP]i|[kMGT])?$
                    x-kubernetes-int-or-string: true
                    description: The least memory of a member; spec.resources.memory if not given.
                  maxMemory:
                    example: 8Gi
                    pattern: ^[0-9.]+([KMGTP]i|[kMGT])?$
                    x-kubernetes-int-or-string: true
                    description: The most memory of a member. Without it, the memory is not changed. It needs spec.resources.memory. The memory is doubled at once after a kill, and lowered by at most a quarter in a week.
                  minCPU:
                    example: 500m
                    x-kubernetes-preserve-unknown-fields: true
                    description: The least CPU of a member; spec.resources.cpu if not given.
                  maxCPU:
                    example: 500m
                    x-kubernetes-preserve-unknown-fields: true
                    description: The most CPU of a member. Without it, the CPU is not changed. It needs spec.resources.cpu.
                  coolDown:
                    type: string
                    example: 30s
                    pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                    description: The shortest time between two changes. A kill for memory and a quota that is nearly reached do not wait.
                description: Whether the controller advises on quota, memory and CPU, or changes them within bounds. Its values are in status.autopilot.settings; the spec stays as you wrote it. An edit of a value in the spec wins. Without this field, the members get the values of the spec again.
              hibernated:
                type: boolean
                description: Whether the members are stopped, after a verified backup, until this is false again. Local only. Without spec.backup, or if the backup fails, the members keep running (finding NotHibernated). No inspection, backup or trial restore runs meanwhile. The members keep their addresses and data.
              paused:
                type: boolean
                description: Whether the controller makes no changes to the cluster; its status is still updated. Nothing is started, stopped, backed up or deleted, and a crashed member stays down.
              deletionPolicy:
                type: string
                enum:
                - Retain
                - Delete
                description: "What happens to the members' data when the record is deleted: Retain (quarantine) or Delete."
              deletionProtection:
                type: boolean
                description: Whether requests to delete the record are rejected. By default, only for a Local cluster with data.
            description: The desired state of the cluster.
          status:
            type: object
            x-kubernetes-preserve-unknown-fields: true
            description: The part of the record's status that changes only with events; lodestone describe shows all.
            default:
              observedGeneration: 0
              conditions:
              - type: Ready
                status: Unknown
                reason: Pending
                message: no controller of Lodestone has answered yet; one must have this namespace in its pool, so the state of this resource is unknown
            properties:
              observedGeneration:
                type: integer
                description: The last generation that was applied or refused.
              conditions:
                type: array
                items:
                  type: object
                  properties:
                    type:
                      type: string
                      description: The type of the condition.
                    status:
                      type: string
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      description: "The status: True, False or Unknown."
                    reason:
                      type: string
                      description: The reason for the status, in one word for programs.
                    message:
                      type: string
                      description: Details about the status.
                    lastTransitionTime:
                      type: string
                      format: date-time
                      description: When the status last changed.
                    observedGeneration:
                      type: integer
                      format: int64
                      description: The generation of the spec that the status is based on.
                x-kubernetes-list-type: atomic
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: etcdinspections.lodestone.dev
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  group: lodestone.dev
  scope: Namespaced
  names:
    kind: EtcdInspection
    listKind: EtcdInspectionList
    plural: etcdinspections
    singular: etcdinspection
    shortNames:
    - ei
    categories:
    - etcd
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Cluster
      type: string
      jsonPath: .status.columns.cluster
      description: The inspected cluster.
      priority: 0
    - name: Type
      type: string
      jsonPath: .status.columns.type
      description: "The type of the inspection: Health, Consistency or Checkup."
      priority: 0
    - name: Verdict
      type: string
      jsonPath: .status.columns.verdict
      description: The last verdict.
      priority: 0
    - name: Findings
      type: integer
      jsonPath: .status.columns.findings
      description: The number of findings.
      priority: 0
    - name: Accepted
      type: string
      jsonPath: .status.conditions[?(@.type=="Accepted")].status
      description: Whether the record has this spec.
      priority: 0
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
      description: The time since the resource was created.
      priority: 0
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      description: The message of Ready.
      priority: 1
    schema:
      openAPIV3Schema:
        type: object
        description: "A recurring inspection of a cluster: of the health of its members, of the consistency of their data, or a checkup for trouble ahead. Its findings have figures and remedies."
        required:
        - spec
        properties:
          apiVersion:
            type: string
          kind:
            type: string
          metadata:
            type: object
          spec:
            type: object
            properties:
              clusterRef:
                type: object
                properties:
                  name:
                    type: string
                    description: The record's name, in the same namespace.
                required:
                - name
                x-kubernetes-validations:
                - rule: self == oldSelf
                  message: cannot change; create a new resource
                description: The cluster to inspect.
              type:
                type: string
                enum:
                - Health
                - Consistency
                - Checkup
                x-kubernetes-validations:
                - rule: self == oldSelf
                  message: cannot change; create a new resource
                description: "What to check: Health, Consistency or Checkup."
              interval:
                type: string
                example: 30s
                pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                description: The interval between two runs.
              timeout:
                type: string
                example: 30s
                pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                description: The time limit of one run.
              thresholds:
                type: object
                properties:
                  slowProbe:
                    type: string
                    example: 30s
                    pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                    description: The longest time for a probe; slower ones are a warning.
                  lag:
                    type: integer
                    format: int64
                    minimum: 1
                    maximum: 1000000000
                    description: The largest lag of a member in raft entries; more is the verdict Lagging.
                  quotaPercent:
                    type: integer
                    format: int64
                    minimum: 1
                    maximum: 100
                    description: The largest part of the quota that a database may use, in percent; more is a warning.
                description: The limits beyond which a value is reported as a finding.
              checks:
                type: object
                additionalProperties:
                  type: object
                  properties:
                    enabled:
                      type: boolean
                      description: Whether the check is enabled.
                    limits:
                      type: object
                      additionalProperties:
                        type: integer
                        format: int64
                      description: The limits that differ from their defaults, by name.
                description: |-
                  The checks of a Checkup whose settings differ from their defaults, by name.
                  - quota: how much of its quota a database uses, and when the quota will be reached. Limits: warningHours 24 (1 to 8760), criticalHours 4 (1 to 8760), usedPercent 80 (1 to 100).
                  - fragmentation: whether a database file near its quota is mostly free space. Limits: freePercent 50 (1 to 100), quotaPercent 70 (1 to 100).
                  - compaction: old revisions that nothing removes, or that two owners remove. Limits: revisions 10000 (1 to 1000000000), hours 26 (0 to 8760).
                  - raft: repeated changes of the leader, broken links between members, and writes that wait or fail. Limits: leaderChanges 4 (1 to 1000), pendingProposals 10 (1 to 1000000), failedProposals 5 (1 to 1000000).
                  - latency: slow disks, a slow network between members and busy CPUs; names the layer at fault. Limits: fsyncMilliseconds 128 (1 to 8192), commitMilliseconds 256 (1 to 8192), roundTripMilliseconds 50 (1 to 3276).
                  - requests: members that fail to answer requests, frequent password logins, and the prefixes that are written most. Limits: failedPercent 5 (1 to 100), writesPerSecond 1000 (1 to 10000000), watchMinutes 60 (0 to 10080), loginsPerMinute 200 (1 to 10000000).
                  - watches: watchers that stay behind, and events that their clients do not read. Limits: slowWatchers 1000 (1 to 100000000), pendingEvents 100 (1 to 1000000000).
                  - certificates: certificates of members and clients that expire soon. Limits: warningDays 21 (0 to 3650), criticalDays 7 (0 to 3650), authorityDays 90 (0 to 3650).
                  - version: members with different versions, unsupported versions, and versions with a grave defect.
                  - configuration: dangerous flags of members, and different or very large quotas.
                  - membership: members that were added but never started, and even numbers of voting members.
                  - backup: a newest backup with far fewer keys than one of the week before it. Limits: lostPercent 50 (1 to 100).
                  - v2store: keys in the v2 store, which no backup contains.
                  - skew: members with far more connections, requests, goroutines or memory than the others. Limits: factor 4 (2 to 1000), connections 150 (1 to 1000000), requestsPerSecond 1000 (1 to 10000000), goroutines 5000 (1 to 100000000), memoryMebibytes 1024 (1 to 1000000000).
                  - capacity: too few open files, too many requests, or too little CPU or memory if one member fails. Limits: requestsPerSecond 25000 (1 to 10000000), cpuPercent 90 (1 to 1000), memoryPercent 100 (1 to 1000).
                  - host: little free disk space or memory, slow or saturated disks, wrong clocks, transparent huge pages, and unsuitable file systems or mount options on the machines of Local clusters. Limits: diskMebibytes 1024 (1 to 1000000000), memoryMebibytes 128 (1 to 1000000000), fsyncMilliseconds 1000 (1 to 60000), clockMilliseconds 5000 (1000 to 86400000), hugePagesMebibytes 512 (0 to 1000000000).
                  - keyspace: what fills the database: large and often written keys, crowded prefixes and leases, cold data. Limits: valueKibibytes 1200 (1 to 1000000), prefixKeys 100000 (1 to 1000000000), writesPerMinute 600 (1 to 10000000), leaseKeys 2000 (1 to 1000000000), coldDays 30 (1 to 3650), coldMebibytes 512 (1 to 1000000), unreadMebibytes 64 (0 to 1000000), growthPercent 100 (1 to 1000000), refreshHours 24 (1 to 8760).
                  - metrics: members that answer but send no metrics, without which most checks cannot judge.
              historyLimit:
                type: integer
                format: int64
                minimum: 0
                maximum: 500
                description: The number of history entries to keep.
              suspend:
                type: boolean
                description: Whether the inspection is suspended.
            required:
            - clusterRef
            - type
            description: What to check and how often.
          status:
            type: object
            x-kubernetes-preserve-unknown-fields: true
            description: The part of the record's status that changes only with events; lodestone describe shows all.
            default:
              observedGeneration: 0
              conditions:
              - type: Ready
                status: Unknown
                reason: Pending
                message: no controller of Lodestone has answered yet; one must have this namespace in its pool, so the state of this resource is unknown
            properties:
              observedGeneration:
                type: integer
                description: The last generation that was applied or refused.
              conditions:
                type: array
                items:
                  type: object
                  properties:
                    type:
                      type: string
                      description: The type of the condition.
                    status:
                      type: string
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      description: "The status: True, False or Unknown."
                    reason:
                      type: string
                      description: The reason for the status, in one word for programs.
                    message:
                      type: string
                      description: Details about the status.
                    lastTransitionTime:
                      type: string
                      format: date-time
                      description: When the status last changed.
                    observedGeneration:
                      type: integer
                      format: int64
                      description: The generation of the spec that the status is based on.
                x-kubernetes-list-type: atomic
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: etcdbackups.lodestone.dev
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  group: lodestone.dev
  scope: Namespaced
  names:
    kind: EtcdBackup
    listKind: EtcdBackupList
    plural: etcdbackups
    singular: etcdbackup
    shortNames:
    - eb
    categories:
    - etcd
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Cluster
      type: string
      jsonPath: .status.columns.cluster
      description: The cluster that was backed up.
      priority: 0
    - name: Phase
      type: string
      jsonPath: .status.columns.phase
      description: The phase of the backup, or Withdrawn if its member held wrong data.
      priority: 0
    - name: Revision
      type: integer
      jsonPath: .status.columns.revision
      description: The revision of the backup.
      priority: 0
    - name: Keys
      type: integer
      jsonPath: .status.columns.keys
      description: The number of live keys.
      priority: 0
    - name: Size
      type: string
      jsonPath: .status.columns.size
      description: The size of the backup.
      priority: 0
    - name: Location
      type: string
      jsonPath: .status.columns.location
      description: The location of the backup in its storage.
      priority: 1
    - name: Accepted
      type: string
      jsonPath: .status.conditions[?(@.type=="Accepted")].status
      description: Whether the record has this spec.
      priority: 0
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
      description: The time since the resource was created.
      priority: 0
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      description: The message of Ready.
      priority: 1
    schema:
      openAPIV3Schema:
        type: object
        description: One backup of a cluster in a storage. It is verified when it is made, and its manifest lists what it contains.
        required:
        - spec
        properties:
          apiVersion:
            type: string
          kind:
            type: string
          metadata:
            type: object
          spec:
            type: object
            properties:
              clusterRef:
                type: object
                properties:
                  name:
                    type: string
                    description: The record's name, in the same namespace.
                required:
                - name
                x-kubernetes-validations:
                - rule: self == oldSelf
                  message: cannot change; create a new resource
                description: The cluster to back up.
              storage:
                type: object
                properties:
                  type:
                    type: string
                    enum:
                    - Directory
                    - S3
                    - Rclone
                    description: "The type of storage: Directory, S3 or Rclone."
                  path:
                    type: string
                    description: The absolute path of the directory; the controller's own backup directory if not given. Directory only.
                  s3:
                    type: object
                    properties:
                      endpoint:
                        type: string
                        description: The URL of the server, such as "https://s3.eu-central-1.amazonaws.com".
                      bucket:
                        type: string
                        description: The bucket, which must exist.
                      prefix:
                        type: string
                        description: The prefix of all object keys, such as "fleet/a"; the root of the bucket if not given.
                      region:
                        type: string
                        description: The region, which is part of the signature of requests.
                      pathStyle:
                        type: boolean
                        description: Whether the bucket name is in the path of URLs; otherwise it is part of the host name, as it always is at the endpoints of Alibaba OSS and Tencent COS.
                      credentialsSecretRef:
                        type: object
                        properties:
                          name:
                            type: string
                            description: The record's name, in the same namespace.
                        required:
                        - name
                        description: "A Secret with accessKeyID, secretAccessKey and, for temporary credentials, sessionToken; it is read at each use. Without it, the controller uses its own credentials, but only for the buckets of its option --s3-bucket: keys, web identity, an assumed role, container credentials or credential_process, as its environment and the files in ~/.aws name them. It never asks the instance metadata service."
                      proxy:
                        type: string
                        description: The URL of the HTTP proxy, such as "http://proxy:3128". If not given, https_proxy, http_proxy and no_proxy of the controller's environment apply. Connections to members never use a proxy.
                      caSecretRef:
                        type: object
                        properties:
                          name:
                            type: string
                            description: The record's name, in the same namespace.
                        required:
                        - name
                        description: "A Secret with ca.crt: the certificate authorities to trust instead of those of the system."
                      allowInsecure:
                        type: boolean
                        description: Whether an http endpoint on another machine is allowed; backups are then sent unencrypted over the network.
                      lock:
                        type: object
                        properties:
                          enabled:
                            type: boolean
                            description: False turns this off. A manifest that only omits it keeps what the record has.
                          mode:
                            type: string
                            enum:
                            - Governance
                            - Compliance
                            description: Governance, which users with the permission s3:BypassGovernanceRetention can remove, or Compliance, which no user can remove. A new lock has Governance.
                          duration:
                            type: string
                            example: 30s
                            pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                            description: How long each object is locked after it is written, such as "168h".
                        description: The object lock for new backups and segments of the change log; the bucket must have object lock enabled. If not given, the default retention of the bucket applies.
                      appendOnly:
                        type: boolean
                        description: Whether the controller never deletes objects, as for credentials that cannot delete. Retention then removes only the records, and a lifecycle rule of the bucket must remove the objects.
                    required:
                    - endpoint
                    - bucket
                    description: The bucket and how to access it. S3 only.
                  rclone:
                    type: object
                    properties:
                      remote:
                        type: string
                        description: The name of a remote in the controller's --rclone-config, which --rclone-remote grants to this namespace.
                      path:
                        type: string
                        description: The relative path in the remote, such as "container/fleet"; the root of the remote if not given.
                    required:
                    - remote
                    description: The remote of rclone and the path in it. Rclone only.
                description: Where to store the backup; the storage of the cluster's backups if not given.
              compression:
                type: string
                enum:
                - zstd
                - none
                description: "The compression of the stored data: zstd or none; that of the cluster's backups if not given."
              encryption:
                type: object
                properties:
                  enabled:
                    type: boolean
                    description: False turns this off. A manifest that only omits it keeps what the record has.
                  secretRef:
                    type: object
                    properties:
                      name:
                        type: string
                        description: The record's name, in the same namespace.
                    required:
                    - name
                    description: A Secret with keys of 32 bytes each; its entry "current" names the key for new backups.
                description: "The encryption of the stored data; that of the cluster's backups if not given. If the cluster has no key, a further storage outside the controller's own directory needs one here, or enabled: false."
              deletionPolicy:
                type: string
                enum:
                - Retain
                - Delete
                description: "What happens to the stored data when the record is deleted: Retain or Delete."
            required:
            - clusterRef
            description: The cluster to back up, and where to store the backup.
          status:
            type: object
            x-kubernetes-preserve-unknown-fields: true
            description: The part of the record's status that changes only with events; lodestone describe shows all.
            default:
              observedGeneration: 0
              conditions:
              - type: Ready
                status: Unknown
                reason: Pending
                message: no controller of Lodestone has answered yet; one must have this namespace in its pool, so the state of this resource is unknown
            properties:
              observedGeneration:
                type: integer
                description: The last generation that was applied or refused.
              conditions:
                type: array
                items:
                  type: object
                  properties:
                    type:
                      type: string
                      description: The type of the condition.
                    status:
                      type: string
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      description: "The status: True, False or Unknown."
                    reason:
                      type: string
                      description: The reason for the status, in one word for programs.
                    message:
                      type: string
                      description: Details about the status.
                    lastTransitionTime:
                      type: string
                      format: date-time
                      description: When the status last changed.
                    observedGeneration:
                      type: integer
                      format: int64
                      description: The generation of the spec that the status is based on.
                x-kubernetes-list-type: atomic
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: etcdmigrations.lodestone.dev
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  group: lodestone.dev
  scope: Namespaced
  names:
    kind: EtcdMigration
    listKind: EtcdMigrationList
    plural: etcdmigrations
    singular: etcdmigration
    shortNames:
    - em
    categories:
    - etcd
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Source
      type: string
      jsonPath: .status.columns.source
      description: The cluster that the data comes from.
      priority: 0
    - name: Destination
      type: string
      jsonPath: .status.columns.destination
      description: The cluster that the data goes to.
      priority: 0
    - name: Method
      type: string
      jsonPath: .status.columns.method
      description: The method by which the data is moved.
      priority: 0
    - name: Phase
      type: string
      jsonPath: .status.columns.phase
      description: The phase of the migration.
      priority: 0
    - name: Proof
      type: string
      jsonPath: .status.columns.proof
      description: The verdict of the last comparison of source and destination.
      priority: 0
    - name: Pause
      type: string
      jsonPath: .status.columns.pause
      description: How long neither cluster accepted writes during the cut-over.
      priority: 0
    - name: Accepted
      type: string
      jsonPath: .status.conditions[?(@.type=="Accepted")].status
      description: Whether the record has this spec.
      priority: 0
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
      description: The time since the resource was created.
      priority: 0
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      description: The message of Ready.
      priority: 1
    schema:
      openAPIV3Schema:
        type: object
        description: "The migration of a live cluster's data to another cluster: source, destination, method, cut-over, and the proof that both hold the same data."
        required:
        - spec
        properties:
          apiVersion:
            type: string
          kind:
            type: string
          metadata:
            type: object
          spec:
            type: object
            properties:
              sourceRef:
                type: object
                properties:
                  name:
                    type: string
                    description: The record's name, in the same namespace.
                required:
                - name
                x-kubernetes-validations:
                - rule: self == oldSelf
                  message: cannot change; create a new resource
                description: The EtcdCluster that the data comes from.
              destinationRef:
                type: object
                properties:
                  name:
                    type: string
                    description: The record's name, in the same namespace.
                required:
                - name
                x-kubernetes-validations:
                - rule: self == oldSelf
                  message: cannot change; create a new resource
                description: The EtcdCluster that the data goes to.
              destination:
                type: object
                properties:
                  version:
                    type: string
                    description: The etcd version to run; the source's if not given.
                  size:
                    type: integer
                    format: int64
                    minimum: 1
                    maximum: 7
                    description: The number of members; the source's if not given.
                  quota:
                    example: 8Gi
                    pattern: ^[0-9.]+([KMGTP]i|[kMGT])?$
                    x-kubernetes-int-or-string: true
                    description: The database size at which etcd rejects writes; the source's if not given, else 2 GiB, etcd's default.
                  authSecretRef:
                    type: object
                    properties:
                      name:
                        type: string
                        description: The record's name, in the same namespace.
                    required:
                    - name
                    description: The Secret with the etcd user for requests; the source's if not given.
                  args:
                    type: object
                    additionalProperties:
                      type: string
                    description: Additional etcd flags by name, without the leading dashes, such as max-request-bytes. The flags of the source are copied if it is Local or runs on the controller's machine.
                  pool:
                    type: string
                    description: The EtcdHostPool in which the members run as Pods; the source's placement if not given.
                  without:
                    type: array
                    items:
                      type: string
                    x-kubernetes-list-type: atomic
                    description: The fields of the source's spec that the destination does not inherit, such as tls, or args.NAME for one flag.
                description: The destination's settings, if its record does not exist yet; those of the source if not given.
              method:
                type: string
                enum:
                - Exact
                - Copy
                - Snapshot
                - V2ToV3
                x-kubernetes-validations:
                - rule: self == oldSelf
                  message: cannot change; create a new resource
                description: "The method: Exact keeps revisions and needs a new Local destination; Copy works with any destination; Snapshot stops writes during the whole migration; V2ToV3 copies the v2 keys of etcd 3.4."
              selection:
                type: array
                items:
                  type: object
                  properties:
                    prefix:
                      type: string
                      description: The prefix of the keys.
                    rewriteTo:
                      type: string
                      description: The prefix of the keys at the destination; the same if not given.
                  required:
                  - prefix
                x-kubernetes-list-type: atomic
                description: The keys to move (with V2ToV3, the directories); all if empty. Only for methods Copy and V2ToV3.
              hiddenPaths:
                type: array
                items:
                  type: string
                x-kubernetes-list-type: atomic
                description: "Hidden nodes of a v2 store to copy, with all nodes below: their names begin with _, and listings do not show them. Hidden nodes that change during the migration are copied automatically. So are those that changed within the last 1,000 changes before it."
              conflictPolicy:
                type: string
                enum:
                - Refuse
                - Overwrite
                - Keep
                description: "What happens to keys that already exist at the destination: Refuse, Overwrite or Keep. Overwrite leaves the keys that only the destination has. With Keep, the destination's own keys win and are not compared."
              padRevisions:
                type: boolean
                description: Whether the destination's revision is increased to that of the source, so that clients never see it decrease. The destination is then compacted at the cut-over, so that clients with an old watch read everything again.
              cutover:
                type: object
                properties:
                  mode:
                    type: string
                    enum:
                    - Manual
                    - Automatic
                    - Never
                    description: "How the cut-over is started: Manual, Automatic, or Never for a standby."
                  approved:
                    type: boolean
                    description: Whether a user approved the cut-over; "lodestone migrate approve" sets it.
                  maxLag:
                    type: integer
                    format: int64
                    minimum: 0
                    maximum: 1000000
                    description: How many revisions the destination may be behind when the cut-over starts.
                  maxPause:
                    type: string
                    example: 30s
                    pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                    description: The longest time without writes; a cut-over that takes longer is undone. 30s by default, 30m with Snapshot.
                  freeze:
                    type: string
                    enum:
                    - Alarm
                    - None
                    - Gateway
                    description: "How writes to the source are stopped. Alarm: etcd rejects changes because of an alarm. Gateway: only the source's gateways stop them. None: you stop all clients that write yourself. With etcd authentication, use Gateway or None. Gateways let writes wait in each case."
                  source:
                    type: string
                    enum:
                    - Frozen
                    - Released
                    - Removed
                    description: "What happens to the source after the cut-over. Frozen: it is retired, so that no client uses it by mistake. Released: it accepts writes. Removed: it accepts writes, and the moved keys are deleted from it in batches; only with spec.selection."
                description: When and how the clients move to the destination.
              verification:
                type: object
                properties:
                  interval:
                    type: string
                    example: 30s
                    pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                    description: The interval between comparisons while the destination is a standby.
                  kubernetesPrefix:
                    type: string
                    description: The key prefix of a Kubernetes API server's objects, such as /registry; they are also compared by UID, generation and content.
                  accept:
                    type: array
                    items:
                      type: string
                    x-kubernetes-list-type: atomic
                    description: The codes of differences that do not block the cut-over, as in status.proof, such as Leases.
                description: How source and destination are compared.
              rollbackWindow:
                type: string
                example: 30s
                pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                description: How long after the cut-over the goal RolledBack is accepted. With methods Exact and Snapshot, the controller records the changes of the destination on its disk for this time, so that a rollback keeps all writes.
              acceptedRisks:
                type: array
                items:
                  type: string
                  enum:
                  - LeasesWithoutGateway
                  - SourceWritable
                  - DataNotMoved
                  - NoWayBack
                  - LostWrites
                x-kubernetes-list-type: atomic
                description: "The types of status.risks for which the cut-over does not wait: LeasesWithoutGateway, SourceWritable, DataNotMoved and NoWayBack. With LostWrites, a rollback does not wait for the way back, and leaves the newer writes in the destination."
              wayBack:
                type: boolean
                description: Whether the old source follows the destination during the rollback window, so that a rollback begins at once. It is then neither frozen nor stopped. Only for method Exact.
              reverses:
                type: object
                properties:
                  name:
                    type: string
                    description: The record's name, in the same namespace.
                required:
                - name
                description: The EtcdMigration whose way back this one is. The controller creates, changes and deletes such a record.
              failoverRevisionBump:
                type: integer
                format: int64
                minimum: 0
                maximum: 1000000000000
                description: By how much a failover with method Exact increases the revision of the destination; all earlier revisions are compacted. 1000000000 if not given.
              failoverLosesWrites:
                type: boolean
                description: Whether a failover leaves the newer writes of a source that still serves behind, instead of cutting over.
              goal:
                type: string
                enum:
                - Migrated
                - Cancelled
                - RolledBack
                - FailedOver
                description: "The goal: Migrated; Cancelled, to end the migration before the cut-over; RolledBack, to return to the source after the cut-over; FailedOver, to let the destination serve now, with the data it has if the source is lost."
              paused:
                type: boolean
                description: Whether the migration starts no new phase; changes are still copied.
            required:
            - sourceRef
            - destinationRef
            description: The source, the destination, the method and the cut-over.
          status:
            type: object
            x-kubernetes-preserve-unknown-fields: true
            description: The part of the record's status that changes only with events; lodestone describe shows all.
            default:
              observedGeneration: 0
              conditions:
              - type: Ready
                status: Unknown
                reason: Pending
                message: no controller of Lodestone has answered yet; one must have this namespace in its pool, so the state of this resource is unknown
            properties:
              observedGeneration:
                type: integer
                description: The last generation that was applied or refused.
              conditions:
                type: array
                items:
                  type: object
                  properties:
                    type:
                      type: string
                      description: The type of the condition.
                    status:
                      type: string
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      description: "The status: True, False or Unknown."
                    reason:
                      type: string
                      description: The reason for the status, in one word for programs.
                    message:
                      type: string
                      description: Details about the status.
                    lastTransitionTime:
                      type: string
                      format: date-time
                      description: When the status last changed.
                    observedGeneration:
                      type: integer
                      format: int64
                      description: The generation of the spec that the status is based on.
                x-kubernetes-list-type: atomic
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: etcdgateways.lodestone.dev
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  group: lodestone.dev
  scope: Namespaced
  names:
    kind: EtcdGateway
    listKind: EtcdGatewayList
    plural: etcdgateways
    singular: etcdgateway
    shortNames:
    - eg
    categories:
    - etcd
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Cluster
      type: string
      jsonPath: .status.columns.cluster
      description: The cluster that gets the requests.
      priority: 0
    - name: State
      type: string
      jsonPath: .status.columns.state
      description: The reason of the condition Ready; Unknown if the status is old.
      priority: 0
    - name: Ready
      type: string
      jsonPath: .status.columns.ready
      description: The number of serving and of wanted instances.
      priority: 0
    - name: Routing
      type: string
      jsonPath: .status.columns.routing
      description: Which members get requests.
      priority: 1
    - name: Accepted
      type: string
      jsonPath: .status.conditions[?(@.type=="Accepted")].status
      description: Whether the record has this spec.
      priority: 0
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
      description: The time since the resource was created.
      priority: 0
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      description: The message of Ready.
      priority: 1
    schema:
      openAPIV3Schema:
        type: object
        description: A stable address in front of one cluster. Its instances run on Lodestone's machines, outlive the controller, and hide restarts, replacements and migrations from clients.
        required:
        - spec
        properties:
          apiVersion:
            type: string
          kind:
            type: string
          metadata:
            type: object
          spec:
            type: object
            properties:
              clusterRef:
                type: object
                properties:
                  name:
                    type: string
                    description: The record's name, in the same namespace.
                required:
                - name
                description: The cluster behind the gateway. A migration switches it. After another change, clients must read again. A cluster that the gateway has left is ignored here, so an old manifest cannot send clients back.
              port:
                type: integer
                format: int64
                minimum: 1
                maximum: 65535
                description: The port of all instances; each then needs a machine of its own. By default, each instance gets a free port and keeps it, also if the gateway is deleted and created again. Needs rights in all namespaces.
              replicas:
                type: integer
                format: int64
                minimum: 1
                maximum: 9
                description: The number of instances. Clients list the addresses of all.
              routing:
                type: string
                enum:
                - Leader
                - Balanced
                description: "Leader: the leader gets all requests. Balanced: followers get linearizable ranges and watches."
              hold:
                type: object
                properties:
                  maxWait:
                    type: string
                    example: 30s
                    pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                    description: The longest time that a request waits for a leader or for the end of a cut-over.
                  maxBytes:
                    example: 8Gi
                    pattern: ^[0-9.]+([KMGTP]i|[kMGT])?$
                    x-kubernetes-int-or-string: true
                    description: The size of all requests that wait in one instance.
                description: How long and how many requests wait while the gateway cannot send them.
              analysis:
                type: object
                properties:
                  prefixDepth:
                    type: integer
                    format: int64
                    minimum: 1
                    maximum: 16
                    description: The number of names by which `lodestone top` groups keys; by default a Kubernetes resource, or two names.
                  slow:
                    type: string
                    example: 30s
                    pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                    description: A request that takes this long is listed as slow.
                  large:
                    example: 8Gi
                    pattern: ^[0-9.]+([KMGTP]i|[kMGT])?$
                    x-kubernetes-int-or-string: true
                    description: A request or an answer of this size is listed as large.
                  coldAfter:
                    type: string
                    example: 30s
                    pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                    description: The keyspace report shows a prefix without a read for this time as unread.
                  growth:
                    type: object
                    properties:
                      factor:
                        type: integer
                        format: int64
                        minimum: 2
                        maximum: 1000000
                        description: How many times its usual traffic a client must cause.
                      requestsPerSecond:
                        type: integer
                        format: int64
                        minimum: 1
                        maximum: 100000000
                        description: Fewer requests of a client are no finding.
                      bytesPerSecond:
                        example: 8Gi
                        pattern: ^[0-9.]+([KMGTP]i|[kMGT])?$
                        x-kubernetes-int-or-string: true
                        description: Fewer bytes of a client are no finding.
                      learnFor:
                        type: string
                        example: 30s
                        pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                        description: How long a new instance learns the usual traffic before it judges.
                    description: When the traffic of a client is a finding.
                description: How the traffic is analysed.
              placement:
                type: object
                properties:
                  hostSelector:
                    type: object
                    additionalProperties:
                      type: string
                    description: The labels that a machine must have to run an instance.
                  pool:
                    type: string
                    description: The EtcdHostPool in which each instance gets a Pod, behind one Service. Pods are replaced after 5 minutes without an answer, unless replaceAfter is set.
                  replaceAfter:
                    type: string
                    example: 30s
                    pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                    description: How long a machine may be away before its instance moves to another one. If set, instances also leave drained machines. By default they stay, because a move changes the address that clients know.
                description: On which machines the instances run.
              resources:
                type: object
                properties:
                  cpu:
                    example: 500m
                    x-kubernetes-preserve-unknown-fields: true
                    description: The processor time in cores, such as 1 or 500m.
                  memory:
                    example: 8Gi
                    pattern: ^[0-9.]+([KMGTP]i|[kMGT])?$
                    x-kubernetes-int-or-string: true
                    description: The memory, such as 512Mi. It must be at least 32Mi more than spec.hold.maxBytes.
                description: The requests and limits of each instance's Pod, which a ResourceQuota can require; only in a pool. After a change, the Pods are replaced one after the other.
              advertisedURLs:
                type: array
                items:
                  type: string
                x-kubernetes-list-type: atomic
                description: The URLs for clients, if they reach the instances through a DNS name or a load balancer.
              tls:
                type: object
                properties:
                  secretRef:
                    type: object
                    properties:
                      name:
                        type: string
                        description: The record's name, in the same namespace.
                    required:
                    - name
                    description: A Secret with tls.crt and tls.key, which clients see. Needed if Lodestone does not have the key of the cluster's authority (ca.key in the Secret of an Imported cluster).
                  hosts:
                    type: array
                    items:
                      type: string
                    x-kubernetes-list-type: atomic
                    description: More DNS names and IP addresses for the certificate that Lodestone issues.
                  clientCASecretRef:
                    type: object
                    properties:
                      name:
                        type: string
                        description: The record's name, in the same namespace.
                    required:
                    - name
                    description: A Secret whose ca.crt verifies the certificates of clients. By default, the gateway accepts the authorities that the cluster accepts.
                  users:
                    type: array
                    items:
                      type: string
                    x-kubernetes-list-type: set
                    description: Users that log in with a certificate and are not in the cluster's spec.auth.users. Lodestone issues a certificate with each name for the connections to the members. Other names get no rights.
                  clientSecretRefs:
                    type: array
                    items:
                      type: object
                      properties:
                        name:
                          type: string
                          description: The record's name, in the same namespace.
                      required:
                      - name
                    x-kubernetes-list-type: atomic
                    description: Secrets with tls.crt and tls.key for connections to the members. A client uses the certificate with its own common name; a certificate without a common name serves all others. Needed if Lodestone does not have the key of the cluster's authority.
                description: Certificates that the cluster's authority cannot give. Without them, the gateway has TLS if its cluster has.
              deletionProtection:
                type: boolean
                description: Whether requests to delete the record are rejected. By default, only if it has had clients within a day.
            required:
            - clusterRef
            description: The desired state of the gateway.
          status:
            type: object
            x-kubernetes-preserve-unknown-fields: true
            description: The part of the record's status that changes only with events; lodestone describe shows all.
            default:
              observedGeneration: 0
              conditions:
              - type: Ready
                status: Unknown
                reason: Pending
                message: no controller of Lodestone has answered yet; one must have this namespace in its pool, so the state of this resource is unknown
            properties:
              observedGeneration:
                type: integer
                description: The last generation that was applied or refused.
              conditions:
                type: array
                items:
                  type: object
                  properties:
                    type:
                      type: string
                      description: The type of the condition.
                    status:
                      type: string
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      description: "The status: True, False or Unknown."
                    reason:
                      type: string
                      description: The reason for the status, in one word for programs.
                    message:
                      type: string
                      description: Details about the status.
                    lastTransitionTime:
                      type: string
                      format: date-time
                      description: When the status last changed.
                    observedGeneration:
                      type: integer
                      format: int64
                      description: The generation of the spec that the status is based on.
                x-kubernetes-list-type: atomic
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: etcdtrafficpolicies.lodestone.dev
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  group: lodestone.dev
  scope: Namespaced
  names:
    kind: EtcdTrafficPolicy
    listKind: EtcdTrafficPolicyList
    plural: etcdtrafficpolicies
    singular: etcdtrafficpolicy
    shortNames:
    - etp
    categories:
    - etcd
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Ready
      type: string
      jsonPath: .status.columns.ready
      description: Whether all instances of the gateway apply the policy.
      priority: 0
    - name: Gateway
      type: string
      jsonPath: .status.columns.gateway
      description: The gateway that applies the policy.
      priority: 0
    - name: Mode
      type: string
      jsonPath: .status.columns.mode
      description: Whether the policy limits or only counts.
      priority: 0
    - name: Rules
      type: integer
      jsonPath: .status.columns.rules
      description: The number of rules.
      priority: 0
    - name: Accepted
      type: string
      jsonPath: .status.conditions[?(@.type=="Accepted")].status
      description: Whether the record has this spec.
      priority: 0
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
      description: The time since the resource was created.
      priority: 0
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      description: The message of Ready.
      priority: 1
    schema:
      openAPIV3Schema:
        type: object
        description: Limits for the requests that pass through an EtcdGateway. By default it only shows what it would limit.
        required:
        - spec
        properties:
          apiVersion:
            type: string
          kind:
            type: string
          metadata:
            type: object
          spec:
            type: object
            properties:
              gatewayRef:
                type: object
                properties:
                  name:
                    type: string
                    description: The record's name, in the same namespace.
                required:
                - name
                description: The EtcdGateway that applies the policy.
              mode:
                type: string
                enum:
                - Observe
                - Enforce
                description: Observe lets all requests pass and shows in the status what would be limited. Enforce delays and rejects.
              exempt:
                type: array
                items:
                  type: string
                  enum:
                  - Kubernetes
                x-kubernetes-list-type: atomic
                description: "The sets of keys that the policy never limits. The default is [Kubernetes]: compact_rev_key, /registry/health, /registry/leases/ and /registry/masterleases/. Write [] for none."
              classes:
                type: array
                items:
                  type: object
                  properties:
                    name:
                      type: string
                      description: The name that rules use. A class with only a name limits nothing.
                    rate:
                      type: number
                      format: double
                      description: The requests per second, such as 20 or 0.5, for all instances of the gateway together.
                    burst:
                      type: integer
                      format: int64
                      minimum: 1
                      maximum: 1000000
                      description: The requests that pass at once after a quiet time; by default those of one second.
                    maxInFlight:
                      type: integer
                      format: int64
                      minimum: 1
                      maximum: 1000
                      description: The requests that run at the same time. Each instance of the gateway allows at least one.
                    bytesPerSecond:
                      example: 8Gi
                      pattern: ^[0-9.]+([KMGTP]i|[kMGT])?$
                      x-kubernetes-int-or-string: true
                      description: The bytes of requests and answers per second. A large answer passes whole, and later requests wait.
                    maxWait:
                      type: string
                      example: 30s
                      pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                      description: How long a request waits before it is rejected; 0s rejects at once. A request with a deadline waits at most half of its time.
                  required:
                  - name
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - name
                description: The limits that rules can name.
              rules:
                type: array
                items:
                  type: object
                  properties:
                    name:
                      type: string
                      description: The name in the status and in metrics.
                    priority:
                      type: integer
                      format: int64
                      minimum: -1000000
                      maximum: 1000000
                      description: Of the matching rules, the one with the highest priority applies; with equal priorities, the first.
                    class:
                      type: string
                      description: The name of the class. Each rule has its own buckets.
                    prefix:
                      type: string
                      description: The prefix of the keys, such as /registry/events/; all keys if there is none. A range matches if it overlaps the prefix.
                    verbs:
                      type: array
                      items:
                        type: string
                        enum:
                        - Range
                        - Put
                        - DeleteRange
                        - Txn
                        - Watch
                        - Compact
                        - LeaseGrant
                        - LeaseRevoke
                        - LeaseKeepAlive
                        - LeaseRead
                        - Authenticate
                        - Auth
                        - Cluster
                        - Maintenance
                        - Lock
                        - Election
                        - Other
                      x-kubernetes-list-type: atomic
                      description: Range, Put and DeleteRange, which also match inside transactions; Txn, LeaseRead, LeaseRevoke or Authenticate. The default is all reads and writes of keys, or Put with when.quotaUsedPercent.
                    clients:
                      type: object
                      properties:
                        users:
                          type: array
                          items:
                            type: string
                          x-kubernetes-list-type: atomic
                          description: The etcd users, who log in with a password or a certificate.
                        certificateNames:
                          type: array
                          items:
                            type: string
                          x-kubernetes-list-type: atomic
                          description: The common names of client certificates.
                        networks:
                          type: array
                          items:
                            type: string
                            example: 10.0.0.0/8
                          x-kubernetes-list-type: atomic
                          description: The addresses and networks, such as 10.0.3.7 or 10.0.0.0/8.
                      description: The clients; all if there are none. A client must be in one of the lists.
                    when:
                      type: object
                      properties:
                        scannedKeys:
                          type: integer
                          format: int64
                          minimum: 1
                          maximum: 1000000000
                          description: The range recently had more keys than this, whatever the limit of the request. Unknown ranges run one at a time.
                        responseBytes:
                          example: 8Gi
                          pattern: ^[0-9.]+([KMGTP]i|[kMGT])?$
                          x-kubernetes-int-or-string: true
                          description: A recent answer for the same key or range was larger than this.
                        latency:
                          type: string
                          example: 30s
                          pattern: ^(0|([0-9.]+(ns|us|ms|s|m|h|d))+)$
                          description: A recent answer for the same key or range took longer than this.
                        quotaUsedPercent:
                          type: integer
                          format: int64
                          minimum: 1
                          maximum: 100
                          description: The database of a member uses at least this part of its quota, in percent. Deletions always pass.
                      description: The conditions under which the rule applies; all must be met.
                    bucketPer:
                      type: object
                      properties:
                        prefixDepth:
                          type: integer
                          format: int64
                          minimum: 1
                          maximum: 16
                          description: A bucket for each prefix of this many segments; with 3, /registry/events/NAMESPACE/. Beyond 1,024 busy buckets of a rule, requests share one.
                        client:
                          type: boolean
                          description: Whether each client has its own buckets.
                      description: How the requests are divided into buckets; by default they share one.
                  required:
                  - name
                  - class
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - name
                description: Which requests get which class. The matching rule with the highest priority applies.
            required:
            - gatewayRef
            description: The gateway, the classes and the rules.
          status:
            type: object
            x-kubernetes-preserve-unknown-fields: true
            description: The part of the record's status that changes only with events; lodestone describe shows all.
            default:
              observedGeneration: 0
              conditions:
              - type: Ready
                status: Unknown
                reason: Pending
                message: no controller of Lodestone has answered yet; one must have this namespace in its pool, so the state of this resource is unknown
            properties:
              observedGeneration:
                type: integer
                description: The last generation that was applied or refused.
              conditions:
                type: array
                items:
                  type: object
                  properties:
                    type:
                      type: string
                      description: The type of the condition.
                    status:
                      type: string
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      description: "The status: True, False or Unknown."
                    reason:
                      type: string
                      description: The reason for the status, in one word for programs.
                    message:
                      type: string
                      description: Details about the status.
                    lastTransitionTime:
                      type: string
                      format: date-time
                      description: When the status last changed.
                    observedGeneration:
                      type: integer
                      format: int64
                      description: The generation of the spec that the status is based on.
                x-kubernetes-list-type: atomic
