{{- define "sample-app.etcdctl" -}}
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
{{ include "sample-app.container" . }}
{{- end -}}
{{- define "sample-app.container" -}}
volumeMounts:
- {name: etcd, mountPath: /run/etcd, readOnly: true}
- {name: tools, mountPath: /tools}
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
      {{- with .Values.shellImage }}
      - name: tools
        image: {{ quote . }}
        command: [/bin/busybox, cp, /bin/busybox, /tools/busybox]
        {{- include "sample-app.container" $ | nindent 8 }}
      {{- end }}
      - name: write
        command: [/usr/local/bin/etcdctl, put, greeting, hello]
        {{- include "sample-app.etcdctl" . | nindent 8 }}
      containers:
      - name: watch
        {{- if .Values.shellImage }}
        # Like most clients, etcdctl reads its address and the CA only when it starts. So the container ends when the
        # mounted Secret changes, and the kubelet starts it again with the new values.
        command: [/tools/busybox, sh, -c]
        args:
        - |
          trap 'exit 0' TERM
          secret() { /tools/busybox sha256sum /run/etcd/*; }
          first=$(secret)
          echo "connecting to $ETCDCTL_ENDPOINTS"
          /usr/local/bin/etcdctl watch greeting &
          while [ "$(secret)" = "$first" ]; do
            kill -0 $! || exit 1
            /tools/busybox sleep 1
          done
          echo "the Secret has changed"
        {{- else }}
        command: [/usr/local/bin/etcdctl, watch, greeting]
        {{- end }}
        {{- include "sample-app.etcdctl" . | nindent 8 }}
      volumes:
      - name: tools
        emptyDir: {}
      - name: etcd
        secret: {secretName: {{ .Release.Name }}-client}
