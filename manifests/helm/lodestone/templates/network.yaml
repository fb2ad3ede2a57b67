{{- if (.Values.networkPolicy).enabled }}
{{- $name := include "lodestone.name" . }}
{{- $controllers := dict "podSelector" (dict "matchLabels" (include "lodestone.selector" . | fromYaml)) }}
{{- $_ := set $controllers "namespaceSelector" (dict "matchLabels" (dict "kubernetes.io/metadata.name" .Release.Namespace)) }}
{{- $pool := dict "lodestone.dev/pool" .Values.pool.name }}
{{- /* Pods of an earlier release have no names for their ports. */}}
{{- $ports := list (dict "port" 2379) (dict "port" "client") }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "lodestone.labels" . | nindent 4 }}
spec:
  podSelector: {{ toJson $controllers.podSelector }}
  policyTypes: [Ingress]
  ingress:
  - from: [{{ toJson $controllers }}]
  - ports: [{port: https}]
    {{- with .Values.networkPolicy.apiClients }}
    from: {{ toJson . }}
    {{- end }}
{{- if .Values.pool.create }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-pool
  namespace: {{ include "lodestone.poolNamespace" . | quote }}
  labels: {{- include "lodestone.labels" . | nindent 4 }}
spec:
  podSelector: {matchLabels: {{ toJson $pool }}}
  policyTypes: [Ingress]
  ingress:
  - from: [{{ toJson $controllers }}, {podSelector: {matchLabels: {{ toJson $pool }}}}]
  {{- with .Values.networkPolicy.clients }}
  - {from: {{ toJson . }}, ports: {{ toJson $ports }}}
  {{- end }}
{{- range include "lodestone.resourceNamespaces" . | splitList " " | compact }}
{{- /* No selector says "the namespace in my label", so "*" opens nothing. */}}
{{- if ne . "*" }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-clients-{{ . }}
  namespace: {{ include "lodestone.poolNamespace" $ | quote }}
  labels: {{- include "lodestone.labels" $ | nindent 4 }}
spec:
  podSelector: {matchLabels: {{ merge (dict "lodestone.dev/namespace" .) $pool | toJson }}}
  policyTypes: [Ingress]
  ingress:
  - from:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote . }}}}
    ports: {{ toJson $ports }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
