{{/* The EtcdHostPool. It is a record of Lodestone, not of Kubernetes. */}}
{{- define "lodestone.pool" -}}
apiVersion: lodestone.dev/v1alpha1
kind: EtcdHostPool
metadata:
  name: {{ .Values.pool.name | quote }}
  annotations:
    lodestone.dev/chart-checksum: {{ include "lodestone.poolChecksum" . | quote }}
{{ include "lodestone.poolSpec" . }}
{{- end }}

{{- define "lodestone.poolChecksum" -}}
{{- print .Values.pool.name "\n" (include "lodestone.poolSpec" .) | sha256sum -}}
{{- end }}

{{- define "lodestone.poolSpec" -}}
{{- $template := deepCopy .Values.pool.podTemplate -}}
{{- with .Values.imagePullSecrets }}{{ $template = merge $template (dict "spec" (dict "imagePullSecrets" .)) }}{{ end -}}
spec:
  namespace: {{ include "lodestone.poolNamespace" . | quote }}
  image: {{ include "lodestone.image" . | quote }}
  clusterDomain: {{ .Values.clusterDomain | quote }}
  {{- $mirrored := include "lodestone.resourceNamespaces" . | splitList " " | compact }}
  namespaces: {{ concat .Values.pool.namespaces $mirrored | uniq | toJson }}
  {{- with $mirrored }}
  customResourceNamespaces: {{ toJson . }}
  {{- end }}
  {{- with .Values.image.pullPolicy }}
  imagePullPolicy: {{ . }}
  {{- end }}
  {{- with .Values.pool.requests }}
  requests: {{ toJson . }}
  {{- end }}
  {{- if .Values.platformAssignsUser }}
  platformAssignsUser: true
  {{- end }}
  {{- with include "lodestone.etcdImages" . | fromYaml }}
  etcdImages: {{ toJson . }}
  {{- end }}
  {{- with .Values.pool.storageClass }}
  storageClass: {{ quote . }}
  {{- end }}
  {{- with $template }}
  podTemplate: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
