{{- if .Values.pool.create }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "lodestone.name" . }}-pool
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "lodestone.labels" . | nindent 4 }}
data:
  pool.yaml: |
    {{- include "lodestone.pool" . | nindent 4 }}
{{- end }}
