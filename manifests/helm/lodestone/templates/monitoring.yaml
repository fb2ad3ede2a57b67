{{- $name := include "lodestone.name" . -}}
{{- if (.Values.serviceMonitor).enabled }}
{{- $secret := required "serviceMonitor.enabled needs serviceMonitor.secretName" .Values.serviceMonitor.secretName }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ merge dict (.Values.serviceMonitor.labels | default dict) (include "lodestone.labels" . | fromYaml) | toJson }}
spec:
  # The rules look for the job "lodestone".
  jobLabel: app.kubernetes.io/name
  # This Service has each controller once, also one that is not ready.
  selector:
    matchLabels: {{- include "lodestone.selector" . | nindent 6 }}
      lodestone.dev/headless: "true"
  endpoints:
  - port: https
    scheme: https
    interval: {{ .Values.serviceMonitor.interval | default "30s" }}
    # The label "namespace" of a series is that of its cluster.
    honorLabels: true
    authorization:
      credentials: {name: {{ quote $secret }}, key: token}
    tlsConfig:
      serverName: {{ $name }}.{{ .Release.Namespace }}.svc
      ca:
        secret: {name: {{ quote $secret }}, key: ca.crt}
{{- end }}
{{- if (.Values.prometheusRule).enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ merge dict (.Values.prometheusRule.labels | default dict) (include "lodestone.labels" . | fromYaml) | toJson }}
spec:
  {{- .Files.Get "files/rules.yaml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
