# A pool for a controller that runs outside Kubernetes; inside, the Helm chart creates one from its values.
# The user of the kubeconfig needs the Role of manifests/helm/lodestone/templates/rights.yaml in the namespace "etcd".
apiVersion: v1
kind: Namespace
metadata:
  name: lodestone-system
---
apiVersion: v1
kind: Secret
metadata:
  name: kubernetes
  namespace: lodestone-system
stringData:
  kubeconfig: |                # must name no file and no program: kubectl config view --minify --flatten
    apiVersion: v1
    kind: Config
    clusters:
    - name: production
      cluster: {server: "https://kubernetes.example:6443", certificate-authority-data: ""}
    users:
    - name: lodestone
      user: {token: replace-me}
    contexts:
    - name: production
      context: {cluster: production, user: lodestone}
    current-context: production
---
apiVersion: lodestone.dev/v1alpha1
kind: EtcdHostPool
metadata:
  name: kubernetes
spec:
  kubeconfigSecretRef:
    name: kubernetes
  namespace: etcd              # of Kubernetes; it must exist
  image: registry.example/lodestone:2.0.0
  etcdImages:
    "3.5.30": registry.example/etcd:v3.5.30
  storageClass: fast           # the default class if not given
  podTemplate:
    spec:
      nodeSelector: {disk: ssd}
      tolerations:
      - {key: dedicated, value: etcd, effect: NoSchedule}
  namespaces: [default]        # the namespaces of Lodestone that may use the pool; "*" means all
