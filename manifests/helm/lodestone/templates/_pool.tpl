{{/* The EtcdHostPool. It is a record of Lodestone, not of Kubernetes. */}}
{{- define "lodestone.pool" -}}
{{- $template := deepCopy .Values.pool.podTemplate -}}
{{- with .Values.imagePullSecrets }}{{ $template = merge $template (dict "spec" (dict "imagePullSecrets" .)) }}{{ end -}}
apiVersion: lodestone.dev/v1alpha1
kind: EtcdHostPool
metadata:
  name: {{ .Values.pool.name | quote }}
spec:
  namespace: {{ include "lodestone.poolNamespace" . | quote }}
  image: {{ include "lodestone.image" . | quote }}
  clusterDomain: {{ .Values.clusterDomain | quote }}
  namespaces: {{ toJson .Values.pool.namespaces }}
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
