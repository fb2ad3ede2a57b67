# One member in the shape of Bitnami's chart: two Services, settings in variables, and root's password in a Secret.
# The image is plain etcd, so bitnami.sh creates the user, as the scripts of Bitnami's image would.
apiVersion: v1
kind: Secret
metadata: {name: etcd}
stringData: {etcd-root-password: sesame}
---
apiVersion: v1
kind: Service
metadata: {name: etcd}
spec:
  selector: {app: etcd}
  ports: [{name: client, port: 2379, targetPort: client}, {name: peer, port: 2380}]
---
apiVersion: v1
kind: Service
metadata: {name: etcd-headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: etcd}
  ports: [{name: client, port: 2379, targetPort: client}, {name: peer, port: 2380}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: etcd}
spec:
  serviceName: etcd-headless
  selector: {matchLabels: {app: etcd}}
  template:
    metadata: {labels: {app: etcd}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 1001, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: etcd
        image: registry.example/etcd:v3.5.30
        command: [/usr/local/bin/etcd]
        ports: [{name: client, containerPort: 2379}]
        env:
        - {name: ETCD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: ETCD_DATA_DIR, value: /bitnami/etcd/data}
        - {name: ETCD_LISTEN_CLIENT_URLS, value: "http://0.0.0.0:2379"}
        - name: ETCD_ADVERTISE_CLIENT_URLS
          value: http://$(ETCD_NAME).etcd-headless.shop.svc.cluster.local:2379,http://etcd.shop.svc.cluster.local:2379
        - {name: ETCD_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: etcd, key: etcd-root-password}}}
        volumeMounts: [{name: data, mountPath: /bitnami/etcd}]
        resources: {requests: {cpu: 10m, memory: 32Mi}}
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumes: [{name: data, emptyDir: {}}]
---
# The application that the recipe stops and starts. It only sleeps; bitnami.sh writes and reads in its place.
apiVersion: apps/v1
kind: Deployment
metadata: {name: app}
spec:
  selector: {matchLabels: {app: app}}
  template:
    metadata: {labels: {app: app}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
      securityContext: {runAsNonRoot: true, runAsUser: 1001, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: app
        image: registry.example/lodestone:1
        command: [/bin/busybox, sleep, "3600"]
        resources: {requests: {cpu: 10m, memory: 32Mi}}
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
