{{- $name := include "lodestone.name" . -}}
{{- if gt (int .Values.replicas) 1 }}
{{- if not .Values.store.endpoints }}
{{- fail "replicas: several controllers keep their records in an etcd; set store.endpoints" }}
{{- end }}
{{- if not .Values.keys.secretName }}
{{- fail "replicas: several controllers need the same keys; install one, copy its keys into a Secret as \"helm status\" shows, and set keys.secretName" }}
{{- end }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "lodestone.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-headless
  # Otherwise an upgrade would not replace a Pod that a wrong value keeps from becoming ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "lodestone.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "lodestone.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        kubectl.kubernetes.io/default-container: controller
        {{- if .Values.pool.create }}
        checksum/pool: {{ include "lodestone.poolChecksum" . | quote }}
        {{- end }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ $name }}
      # The variables of a Service named lodestone would look like options.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 45
      securityContext: {{- include "lodestone.podSecurity" . | nindent 8 }}
      initContainers:
      {{- if (.Values.selfBackup).restore }}{{ include "lodestone.restoreContainer" . | nindent 6 }}{{ end }}
      {{- include "lodestone.initContainers" . | nindent 6 }}
      containers:
      {{- include "lodestone.controller" . | nindent 6 }}
      {{- if .Values.pool.create }}{{ include "lodestone.poolContainer" . | nindent 6 }}{{ end }}
      {{- /* The mode 288 is 0440: the files of a Secret belong to root and to fsGroup. */}}
      volumes:
      - {name: etcd, emptyDir: {}}
      - {name: tmp, emptyDir: {}}
      {{- if .Values.pool.create }}
      - {name: pool, configMap: {name: {{ $name }}-pool}}
      {{- end }}
      {{- with .Values.keys.secretName }}
      - {name: key-secret, secret: {secretName: {{ quote . }}, defaultMode: 288}}
      - {name: keys, emptyDir: {medium: Memory}}
      {{- end }}
      {{- with .Values.backups.claimName }}
      - {name: backups, persistentVolumeClaim: {claimName: {{ quote . }}}}
      {{- end }}
      {{- if (.Values.selfBackup).location }}
      {{- $secret := required "selfBackup.location needs selfBackup.keySecretName" .Values.selfBackup.keySecretName }}
      - {name: self-backup, secret: {secretName: {{ quote $secret }}, defaultMode: 288}}
      {{- end }}
      {{- with .Values.store.tlsSecretName }}
      - {name: store-tls, secret: {secretName: {{ quote . }}, defaultMode: 288}}
      {{- end }}
      {{- if .Values.store.user }}
      {{- $secret := required "store.user needs store.passwordSecretName" .Values.store.passwordSecretName }}
      - {name: store-password, secret: {secretName: {{ quote $secret }}, defaultMode: 288}}
      {{- end }}
      {{- with .Values.extraVolumes }}{{ toYaml . | nindent 6 }}{{ end }}
      {{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints" "priorityClassName" }}
      {{- with get $.Values $field }}
      {{ $field }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      {{- if not .Values.affinity }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "lodestone.selector" . | nindent 18 }}
      {{- end }}
  # Kubernetes keeps these claims when the StatefulSet is deleted or gets fewer replicas.
  volumeClaimTemplates:
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      {{- with .Values.persistence.storageClass }}
      storageClassName: {{ quote . }}
      {{- end }}
      resources:
        requests: {storage: {{ .Values.persistence.size }}}
