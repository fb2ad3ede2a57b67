{{- $name := include "lodestone.name" . -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "lodestone.labels" . | nindent 4 }}
  {{- with .Values.serviceAccountAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: {{ .Values.pool.create }}
{{- if .Values.pool.create }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ include "lodestone.poolNamespace" . | quote }}
  labels: {{- include "lodestone.labels" . | nindent 4 }}
rules:
- apiGroups: [""]
  resources: [pods, persistentvolumeclaims, services, secrets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
# Outdated Pods are evicted, so that their budgets apply.
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
# An ephemeral container brings another version of etcd into a running Pod.
- apiGroups: [""]
  resources: [pods/ephemeralcontainers]
  verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ include "lodestone.poolNamespace" . | quote }}
  labels: {{- include "lodestone.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
- {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }}}
{{- end }}
