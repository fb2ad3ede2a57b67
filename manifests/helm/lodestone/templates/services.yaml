{{- $name := include "lodestone.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "lodestone.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "lodestone.selector" . | nindent 4 }}
  ports:
  - {name: https, port: {{ .Values.service.port }}, targetPort: https}
---
# Gives each controller the name under which the others reach it, also before it is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-headless
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "lodestone.labels" . | nindent 4 }}
    lodestone.dev/headless: "true"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "lodestone.selector" . | nindent 4 }}
  ports:
  - {name: https, port: 7420}
