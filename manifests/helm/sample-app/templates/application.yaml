{{- define "sample-app.container" -}}
image: {{ required "image.repository is missing" .Values.image.repository }}:{{ .Values.image.tag }}
env:
- name: ETCDCTL_ENDPOINTS
  valueFrom:
    secretKeyRef: {name: {{ .Release.Name }}-client, key: endpoints}
- {name: ETCDCTL_CACERT, value: /run/etcd/ca.crt}
- {name: ETCDCTL_CERT, value: /run/etcd/tls.crt}
- {name: ETCDCTL_KEY, value: /run/etcd/tls.key}
# The Secret appears before the members serve.
- {name: ETCDCTL_DIAL_TIMEOUT, value: 2m}
- {name: ETCDCTL_COMMAND_TIMEOUT, value: 2m}
volumeMounts:
- {name: etcd, mountPath: /run/etcd, readOnly: true}
resources:
  requests: {cpu: 10m, memory: 32Mi}
  limits: {memory: 128Mi}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
spec:
  selector:
    matchLabels: {app: {{ .Release.Name }}}
  template:
    metadata:
      labels: {app: {{ .Release.Name }}}
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile: {type: RuntimeDefault}
      # The Pod waits until Lodestone has created the Secret, and is ready when it has written its key.
      initContainers:
      - name: write
        command: [/usr/local/bin/etcdctl, put, greeting, hello]
        {{- include "sample-app.container" . | nindent 8 }}
      containers:
      - name: watch
        command: [/usr/local/bin/etcdctl, watch, greeting]
        {{- include "sample-app.container" . | nindent 8 }}
      volumes:
      - name: etcd
        secret: {secretName: {{ .Release.Name }}-client}
