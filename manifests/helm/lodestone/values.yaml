# The image of the controllers, and of the Pods of members. `make image` builds it.
image:
  repository: ""                # required, such as REGISTRY/lodestone
  tag: ""                       # the version of the chart's application if empty
  digest: ""                    # such as sha256:...; used instead of the tag
  pullPolicy: ""                # Always, IfNotPresent or Never, for all images; Kubernetes' default if empty
imagePullSecrets: []            # such as [{name: registry}]; also for members, so their namespace needs them too

# The versions of etcd, for members and for the controllers' trial restores. An image needs only etcd
# in /usr/local/bin. Without a repository and images, add releases with `lodestone etcd add`.
# Clusters keep a version that is removed here.
etcd:
  repository: ""                # such as REGISTRY/etcd; the tag is "v" and the version
  versions: ["3.5.30"]
  images: {}                    # further or other images by version, such as {"3.6.4": REGISTRY/etcd@sha256:...}

# The EtcdHostPool that clusters name in spec.placement.pool. The controllers apply it when these values, the image or
# the versions of etcd change. An edit of the record stays until then; fields that the values do not set stay after it.
pool:
  create: true                  # if false, the controllers get no rights in Kubernetes
  name: kubernetes
  namespace: ""                 # an existing namespace of Kubernetes for the members; that of the release if empty
  storageClass: ""              # the default class if empty
  podTemplate: {}               # such as {spec: {nodeSelector: {disk: ssd}}}
  namespaces: [default]         # the namespaces of Lodestone that may use the pool; "*" means all
  requests: {cpu: 100m, memory: 256Mi}  # of a member or gateway without spec.resources

# EtcdCluster and five other kinds as custom resources, so that an application's chart can contain them.
# Everybody who may create them in a namespace is an operator of Lodestone's namespace with that name.
customResources:
  namespaces: []                # existing namespaces of Kubernetes, which may also use the pool; "*" means all
  installDefinitions: true      # false if another release has installed them; `helm uninstall` keeps them

# Secrets that the controller may get, as NAMESPACE/NAME, so that their renewals reach imported clusters.
# Those in customResources.namespaces need no entry.
followedSecrets: []

# Set this on OpenShift, which gives the Pods their user and group; otherwise they use 65532.
# Choose it at the installation: the files on existing claims keep their owner.
platformAssignsUser: false

clusterDomain: cluster.local

# More than one controller needs store.endpoints and keys.secretName.
replicas: 1

# An etcd for the records, which Lodestone does not run itself. Without endpoints, the records are a file on the claim.
store:
  endpoints: []
  prefix: /lodestone
  tlsSecretName: ""             # a Secret with ca.crt, tls.crt and tls.key
  user: ""
  passwordSecretName: ""        # a Secret with the user's password under the key "password"

# A Secret with records.key, authority.pem and admin.token, copied from the first controller; `helm status` shows how.
# Without it, the keys exist only on the claim, beside the records that they encrypt.
keys:
  secretName: ""

# The claim of each controller: records, keys, audit log and scratch space. `helm uninstall` keeps it.
# Kubernetes does not allow a later change of these values; enlarge the claim itself.
persistence:
  size: 20Gi
  storageClass: ""

# Backups of clusters that name no storage are on the controller's claim, unless claimName names another one.
backups:
  claimName: ""                 # an existing claim; several controllers need ReadWriteMany
  s3Buckets: []                 # buckets that all clusters may use with the credentials below
  s3SecretName: ""              # a Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY

# Encrypted backups of the controller's own records and keys. S3 uses backups.s3SecretName or extraEnv.
selfBackup:
  location: ""                  # such as s3://BUCKET/PREFIX, or /var/backups/lodestone with backups.claimName
  keySecretName: ""             # a Secret with the output of `lodestone backup key new` under the key "keys.yaml"
  storageArgs: []               # such as [--s3-endpoint=https://s3.example]; interval and retention go into extraArgs
  restore: false                # whether a controller with an empty claim is restored from the newest backup

service:
  type: ClusterIP
  port: 7420
  annotations: {}
listenAddress: 0.0.0.0          # "[::]" if Pods have IPv6 addresses
serverNames: []                 # further names and addresses for the certificate, such as that of a load balancer

# The API speaks only HTTPS, so the ingress controller needs an annotation for that. Client certificates need passthrough.
ingress:
  enabled: false
  host: ""
  className: ""
  annotations: {}               # such as {nginx.ingress.kubernetes.io/backend-protocol: HTTPS}
  tlsSecretName: ""

# Members and gateways then accept only each other, the controllers, and clients in the namespace of their resource.
# With "*" in customResources.namespaces, only the clients below are accepted.
networkPolicy:
  enabled: false
  clients: []                   # further clients of all clusters, as in the field "from" of a NetworkPolicy
  apiClients: []                # who may reach the controllers' API, in the same form; everybody if empty

# For the Prometheus Operator; docs/kubernetes.md shows how to create the Secret.
serviceMonitor:
  enabled: false
  secretName: ""                # a Secret with the keys "token" and "ca.crt"
  interval: 30s
  labels: {}
prometheusRule:
  enabled: false
  labels: {}

logLevel: info
extraArgs: []                   # further options of `lodestone controller`
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# A trial restore runs an etcd in this container, so a memory limit must leave room for the largest database.
resources:
  requests: {cpu: 100m, memory: 256Mi}
# For the init containers, and for the container that applies the pool.
setupResources:
  requests: {cpu: 10m, memory: 32Mi}
  limits: {memory: 256Mi}

podAnnotations: {}
serviceAccountAnnotations: {}   # such as eks.amazonaws.com/role-arn, for backups without keys
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}                    # if empty, controllers prefer different nodes
topologySpreadConstraints: []
priorityClassName: ""
