# The application is etcdctl, so any image of etcd will do.
image:
  repository: ""                # required, such as REGISTRY/etcd
  tag: v3.5.30

# An image with a static /bin/busybox, such as REGISTRY/lodestone:2.0.0; the images of etcd have no shell.
# With it, the application restarts when its Secret changes. Without it, a running Pod keeps its address and its CA.
shellImage: ""

etcd:
  version: "3.5.30"             # one of etcd.versions in the values of Lodestone's chart
  size: 3
  pool: ""                      # the pool that has this namespace if empty
  gateway: false                # whether the application connects through a gateway
