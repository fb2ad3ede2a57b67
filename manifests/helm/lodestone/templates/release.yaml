{{- /*
After `helm uninstall`, no controller removes finalizers, so a namespace with a custom resource could not be deleted.
This Pod removes them. It changes no record and no cluster.
*/}}
{{- with include "lodestone.resourceNamespaces" . }}
{{- $name := print (include "lodestone.name" $) "-release" }}
{{- $hook := dict "helm.sh/hook" "post-delete" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "lodestone.labels" $ | nindent 4 }}
  annotations: {{ toJson $hook }}
{{- $rules := include "lodestone.resourceRules" $ }}
{{- include "lodestone.grant" (dict "root" $ "name" (print (include "lodestone.globalName" $) "-release") "account" $name "annotations" $hook "rules" $rules) }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{ merge (dict "app.kubernetes.io/component" "release") ($.Values.podLabels | default dict) (include "lodestone.labels" $ | fromYaml) | toJson }}
  annotations: {{ merge (dict "helm.sh/hook-weight" "1") $hook | toJson }}
spec:
  serviceAccountName: {{ $name }}
  restartPolicy: OnFailure
  enableServiceLinks: false
  securityContext: {{- include "lodestone.podSecurity" $ | nindent 4 }}
  containers:
  - name: release
    image: {{ include "lodestone.image" $ | quote }}
    command: {{ concat (list "/usr/bin/lodestone" "crd" "release") (splitList " " .) | toJson }}
    {{- include "lodestone.setupContainer" $ | nindent 4 }}
  {{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" }}
  {{- with get $.Values $field }}
  {{ $field }}: {{ toJson . }}
  {{- end }}
  {{- end }}
{{- end }}
