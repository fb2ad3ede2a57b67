{{/* The name of the release's objects. Kubernetes appends 11 characters to it in a label of the Pods. */}}
{{- define "lodestone.name" -}}
{{- contains "lodestone" .Release.Name | ternary .Release.Name (print .Release.Name "-lodestone") | trunc 52 | trimSuffix "-" -}}
{{- end }}

{{- define "lodestone.selector" -}}
app.kubernetes.io/name: lodestone
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: controller
{{- end }}

{{- define "lodestone.labels" -}}
{{ include "lodestone.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ print .Chart.Name "-" .Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "lodestone.image" -}}
{{- with .Values.image -}}
{{- required "image.repository is missing; build the image with \"make image\", push it, and set its name" .repository -}}
{{- if .digest }}@{{ .digest }}{{ else }}:{{ .tag | default $.Chart.AppVersion }}{{ end -}}
{{- end -}}
{{- end }}

{{/* The images of etcd by version, as YAML. */}}
{{- define "lodestone.etcdImages" -}}
{{- $images := dict -}}
{{- if .Values.etcd.repository -}}
{{- range .Values.etcd.versions }}{{ $_ := set $images . (print $.Values.etcd.repository ":v" .) }}{{ end -}}
{{- end -}}
{{- mergeOverwrite $images .Values.etcd.images | toYaml -}}
{{- end }}

{{- define "lodestone.poolNamespace" -}}
{{- .Values.pool.namespace | default .Release.Namespace -}}
{{- end }}

{{/* The name of objects outside the release's namespace, where another release may have the same name. */}}
{{- define "lodestone.globalName" -}}
{{- include "lodestone.name" . }}-{{ .Release.Namespace -}}
{{- end }}

{{/*
The namespaces with custom resources, separated by spaces. `helm upgrade --reuse-values` gives a release none of the
values that its former chart lacked, so those are read with parentheses.
*/}}
{{- define "lodestone.resourceNamespaces" -}}
{{- $all := (.Values.customResources).namespaces | default list -}}
{{- if and $all (not .Values.pool.create) }}{{ fail "customResources.namespaces needs pool.create" }}{{ end -}}
{{- if has "lodestone-system" $all }}
{{- fail "customResources.namespaces: lodestone-system has the controller's own Secrets; use another namespace" }}
{{- end -}}
{{- has "*" $all | ternary "*" (join " " $all) -}}
{{- end }}
