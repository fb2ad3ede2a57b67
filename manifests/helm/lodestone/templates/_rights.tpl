{{/* A Role, or a ClusterRole without a namespace, and its binding to a service account of the release. */}}
{{- define "lodestone.grant" -}}
{{- $kind := .namespace | empty | ternary "ClusterRole" "Role" -}}
{{- range $object := list $kind (print $kind "Binding") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $object }}
metadata:
  name: {{ $.name }}
  {{- with $.namespace }}
  namespace: {{ quote . }}
  {{- end }}
  labels: {{- include "lodestone.labels" $.root | nindent 4 }}
  {{- with $.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
{{- if eq $object $kind }}
rules: {{- $.rules | nindent 0 }}
{{- else }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ $.name }}}
subjects:
- {kind: ServiceAccount, name: {{ $.account | default (include "lodestone.name" $.root) }}, namespace: {{ quote $.root.Release.Namespace }}}
{{- end }}
{{- end }}
{{- end }}

{{- define "lodestone.plurals" -}}
etcdclusters etcdinspections etcdbackups etcdmigrations etcdgateways etcdtrafficpolicies
{{- end }}

{{/*
These rights are for all namespaces. The deletion of a namespace removes its Roles, and could then never end, because the
controller could not remove its finalizers.
*/}}
{{- define "lodestone.resourceRules" -}}
{{- $plurals := include "lodestone.plurals" . | splitList " " -}}
- apiGroups: [lodestone.dev]
  resources: {{ toJson $plurals }}
  verbs: [list, watch, patch]
- apiGroups: [lodestone.dev]
  resources: [{{ join "/status, " $plurals }}/status]
  verbs: [update, patch]
# A resource that goes with its definition leaves its record.
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: [{{ join ".lodestone.dev, " $plurals }}.lodestone.dev]
  verbs: [get]
# So does a backup that goes with its namespace.
- apiGroups: [""]
  resources: [namespaces]
  {{- with without (include "lodestone.resourceNamespaces" . | splitList " ") "*" }}
  resourceNames: {{ toJson . }}
  {{- end }}
  verbs: [get]
{{- end }}

{{/* Secrets are read by name, and never listed. */}}
{{- define "lodestone.namespaceRules" -}}
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, create, patch, delete]
- apiGroups: [""]
  resources: [events]
  verbs: [create, patch]
{{- end }}
