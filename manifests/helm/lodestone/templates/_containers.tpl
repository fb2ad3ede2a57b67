{{- define "lodestone.podSecurity" -}}
runAsNonRoot: true
{{- if not .Values.platformAssignsUser }}
runAsUser: 65532
runAsGroup: 65532
fsGroup: 65532
{{- end }}
fsGroupChangePolicy: OnRootMismatch
seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/* The pull policy, what restricted Pod Security requires of each container, and a root that nothing can change. */}}
{{- define "lodestone.restricted" -}}
{{- with .Values.image.pullPolicy -}}
imagePullPolicy: {{ . }}
{{ end -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "lodestone.setupContainer" -}}
{{ include "lodestone.restricted" . }}
resources: {{ toJson .Values.setupResources }}
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{- define "lodestone.restoreContainer" -}}
{{- if .Values.store.endpoints }}
{{- fail "selfBackup.restore: the restored records are a file on the claim; remove store.endpoints" }}
{{- end -}}
- name: restore
  image: {{ include "lodestone.image" . | quote }}
  command:
  - /bin/sh
  - -euc
  - '[ -e "$0/store.db" ] && [ ! -e "$0/restore.incomplete" ] || exec lodestone controller restore --data-dir "$0" "$@"'
  - /var/lib/lodestone/data
  - {{ print "--from=" (required "selfBackup.restore needs selfBackup.location" .Values.selfBackup.location) | quote }}
  - --key-file=/run/self-backup/keys.yaml
  {{- range .Values.selfBackup.storageArgs }}
  - {{ quote . }}
  {{- end }}
  env: {{ toJson .Values.extraEnv }}
  {{- with .Values.backups.s3SecretName }}
  envFrom:
  - secretRef: {name: {{ quote . }}}
  {{- end }}
  volumeMounts:
  - {name: data, mountPath: /var/lib/lodestone}
  - {name: tmp, mountPath: /tmp}
  - {name: self-backup, mountPath: /run/self-backup, readOnly: true}
  {{- if .Values.backups.claimName }}
  - {name: backups, mountPath: /var/backups/lodestone}
  {{- end }}
  {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 2 }}{{ end }}
  resources: {{ toJson .Values.resources }}
  terminationMessagePolicy: FallbackToLogsOnError
  {{- include "lodestone.restricted" . | nindent 2 }}
{{- end }}

{{- define "lodestone.initContainers" -}}
- name: prepare
  image: {{ include "lodestone.image" . | quote }}
  command:
  - /bin/sh
  - -euc
  - |
    umask 077
    cp /bin/busybox /opt/etcd/busybox
    cd /var/lib/lodestone
    mkdir -p data/keys data/api etcd
    # The kubelet can open all files of a volume to fsGroup, and the controller refuses such keys.
    chmod -R go= data/keys data/api
    {{- if .Values.keys.secretName }}
    # Another key would make all Secrets unreadable, so the copy on the claim goes only if the Secret has it.
    if [ -e data/keys/records.key ] && ! grep -qvxFf /run/secret/records.key data/keys/records.key; then
      rm data/keys/records.key
    fi
    install -m 600 /run/secret/records.key /run/keys/
    install -m 600 /run/secret/authority.pem /run/secret/admin.token data/api/
    {{- end }}
  volumeMounts:
  - {name: data, mountPath: /var/lib/lodestone}
  - {name: etcd, mountPath: /opt/etcd}
  {{- if .Values.keys.secretName }}
  - {name: key-secret, mountPath: /run/secret, readOnly: true}
  - {name: keys, mountPath: /run/keys}
  {{- end }}
  {{- include "lodestone.setupContainer" . | nindent 2 }}
{{- /* The versions stay on the claim, because clusters and their trial restores may need one that the values have lost. */}}
{{- range $version, $image := include "lodestone.etcdImages" . | fromYaml }}
- name: etcd-{{ replace "." "-" $version }}
  image: {{ quote $image }}
  command:
  - /opt/etcd/busybox
  - sh
  - -euc
  - /opt/etcd/busybox mkdir -p "$0"; /opt/etcd/busybox cp -f /usr/local/bin/etcd* "$0"
  - /var/lib/lodestone/etcd/{{ $version }}
  volumeMounts:
  - {name: data, mountPath: /var/lib/lodestone}
  - {name: etcd, mountPath: /opt/etcd}
  {{- include "lodestone.setupContainer" $ | nindent 2 }}
{{- end }}
{{- end }}

{{- define "lodestone.arguments" -}}
{{- $name := include "lodestone.name" . -}}
- controller
- --listen={{ .Values.listenAddress }}:7420
- --log-format=json
- --log-level={{ .Values.logLevel }}
- --etcd-dir=/var/lib/lodestone/etcd
{{- /* Other controllers use the first name. */}}
- --server-name=$(POD_NAME).{{ $name }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
- --server-name={{ $name }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
- --server-name={{ $name }}.{{ .Release.Namespace }}.svc
- --server-name={{ $name }}.{{ .Release.Namespace }}
- --server-name={{ $name }}
{{- range .Values.serverNames }}
- {{ print "--server-name=" . | quote }}
{{- end }}
{{- if (.Values.ingress).enabled }}
- {{ print "--server-name=" .Values.ingress.host | quote }}
{{- end }}
{{- if .Values.keys.secretName }}
- --secrets-key-file=/run/keys/records.key
{{- end }}
{{- if .Values.backups.claimName }}
- --backup-dir=/var/backups/lodestone
{{- end }}
{{- range .Values.backups.s3Buckets }}
- {{ print "--s3-bucket=" . | quote }}
{{- end }}
{{- if (.Values.selfBackup).location }}
- {{ print "--self-backup=" .Values.selfBackup.location | quote }}
- --self-backup-key-file=/run/self-backup/keys.yaml
{{- range .Values.selfBackup.storageArgs }}
- {{ quote . }}
{{- end }}
{{- end }}
{{- with .Values.store }}
{{- if .endpoints }}
- --store=etcd
- {{ print "--store-endpoints=" (join "," .endpoints) | quote }}
- {{ print "--store-prefix=" .prefix | quote }}
{{- if .tlsSecretName }}
- --store-cacert=/run/store-tls/ca.crt
- --store-cert=/run/store-tls/tls.crt
- --store-key=/run/store-tls/tls.key
{{- end }}
{{- if .user }}
- {{ print "--store-user=" .user | quote }}
- --store-password-file=/run/store-password/password
{{- end }}
{{- end }}
{{- end }}
{{- range .Values.extraArgs }}
- {{ quote . }}
{{- end }}
{{- end }}

{{- define "lodestone.controller" -}}
- name: controller
  image: {{ include "lodestone.image" . | quote }}
  command: [/usr/bin/lodestone]
  args: {{- include "lodestone.arguments" . | nindent 2 }}
  env:
  - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
  # The root of a claim belongs to root, so the data has a directory of its own.
  - {name: LODESTONE_DATA_DIR, value: /var/lib/lodestone/data}
  - {name: LODESTONE_KUBECONFIG, value: /var/lib/lodestone/data/kubeconfig}
  {{- with .Values.extraEnv }}{{ toYaml . | nindent 2 }}{{ end }}
  {{- with .Values.backups.s3SecretName }}
  envFrom:
  - secretRef: {name: {{ quote . }}}
  {{- end }}
  ports:
  - {name: https, containerPort: 7420}
  startupProbe:
    httpGet: {scheme: HTTPS, port: https, path: /livez}
    periodSeconds: 2
    timeoutSeconds: 5
    failureThreshold: 300
  # A restart does not help if the records are unreachable, so only readiness depends on them.
  livenessProbe:
    httpGet: {scheme: HTTPS, port: https, path: /livez}
    periodSeconds: 20
    timeoutSeconds: 10
    failureThreshold: 6
  readinessProbe:
    httpGet: {scheme: HTTPS, port: https, path: /readyz}
    periodSeconds: 10
    timeoutSeconds: 10
  volumeMounts:
  - {name: data, mountPath: /var/lib/lodestone}
  - {name: tmp, mountPath: /tmp}
  {{- if .Values.keys.secretName }}
  # Read-only, because a key that is added here would be lost with the Pod.
  - {name: keys, mountPath: /run/keys, readOnly: true}
  {{- end }}
  {{- if .Values.backups.claimName }}
  - {name: backups, mountPath: /var/backups/lodestone}
  {{- end }}
  {{- if (.Values.selfBackup).location }}
  - {name: self-backup, mountPath: /run/self-backup, readOnly: true}
  {{- end }}
  {{- if .Values.store.tlsSecretName }}
  - {name: store-tls, mountPath: /run/store-tls, readOnly: true}
  {{- end }}
  {{- if .Values.store.user }}
  - {name: store-password, mountPath: /run/store-password, readOnly: true}
  {{- end }}
  {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 2 }}{{ end }}
  resources: {{ toJson .Values.resources }}
  terminationMessagePolicy: FallbackToLogsOnError
  {{- include "lodestone.restricted" . | nindent 2 }}
{{- end }}

{{/*
Applies the pool, unless it has the checksum of these values, so a restart undoes no edit. Fields that the values do not
name stay in any case. The Pod is not ready before that, so `helm --wait` fails for a pool that the controller refuses.
*/}}
{{- define "lodestone.poolContainer" -}}
- name: pool
  image: {{ include "lodestone.image" . | quote }}
  command:
  - /bin/sh
  - -uc
  - |
    trap 'exit 0' TERM
    apply() {
      lodestone wait --for ready --timeout 10s && pools=$(lodestone get etcdhostpools -o json) || return
      case $pools in
        *{{ include "lodestone.poolChecksum" . }}*) echo "The pool has these values already." ;;
        *) lodestone apply --server-side --force-conflicts -f /etc/lodestone/pool.yaml ;;
      esac
    }
    until apply; do sleep 5; done
    touch /tmp/applied
    sleep infinity &
    wait
  env:
  - {name: LODESTONE_KUBECONFIG, value: /var/lib/lodestone/data/kubeconfig}
  startupProbe:
    exec: {command: [/bin/busybox, test, -e, /tmp/applied]}
    periodSeconds: 5
    timeoutSeconds: 10
    failureThreshold: 1000
  volumeMounts:
  - {name: data, mountPath: /var/lib/lodestone, readOnly: true}
  - {name: tmp, mountPath: /tmp}
  - {name: pool, mountPath: /etc/lodestone, readOnly: true}
  {{- include "lodestone.setupContainer" . | nindent 2 }}
{{- end }}
