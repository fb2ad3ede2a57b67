{{- $name := include "lodestone.globalName" . -}}
{{- with include "lodestone.resourceNamespaces" . }}
{{- include "lodestone.grant" (dict "root" $ "name" $name "rules" (include "lodestone.resourceRules" $)) }}
{{- range splitList " " . }}
{{- $namespace := eq . "*" | ternary "" . }}
{{- $rules := include "lodestone.namespaceRules" $ }}
{{- include "lodestone.grant" (dict "root" $ "name" (print $name "-secrets") "namespace" $namespace "rules" $rules) }}
{{- end }}
{{- /* The roles admin, edit and view of Kubernetes get the new kinds. Only the controller writes a status. */}}
{{- range $role, $verbs := dict "edit" "create, update, patch, delete, deletecollection" "view" "get, list, watch" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-{{ $role }}
  labels: {{- include "lodestone.labels" $ | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-{{ $role }}: "true"
rules:
- apiGroups: [lodestone.dev]
  resources: {{ include "lodestone.plurals" $ | splitList " " | toJson }}
  verbs: [{{ $verbs }}]
{{- end }}
{{- end }}
{{- $followed := dict }}
{{- range .Values.followedSecrets }}
{{- if not $.Values.pool.create }}{{ fail "followedSecrets needs pool.create" }}{{ end }}
{{- $_ := set $followed (dir .) (append (get $followed (dir .) | default list) (base .)) }}
{{- end }}
{{- range $namespace, $names := $followed }}
{{- $rules := list (dict "apiGroups" (list "") "resources" (list "secrets") "resourceNames" $names "verbs" (list "get")) }}
{{- include "lodestone.grant" (dict "root" $ "name" (print $name "-followed") "namespace" $namespace "rules" (toYaml $rules)) }}
{{- end }}
