# The cluster gets TLS, backups and a change log by default.
# `helm uninstall` leaves a cluster with data running, and the next installation gets it back.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdCluster
metadata:
  name: {{ .Release.Name }}
spec:
  version: {{ quote .Values.etcd.version }}
  size: {{ .Values.etcd.size }}
  {{- with .Values.etcd.pool }}
  placement: {pool: {{ quote . }}}
  {{- end }}
{{- if .Values.etcd.gateway }}
---
apiVersion: lodestone.dev/v1alpha1
kind: EtcdGateway
metadata:
  name: {{ .Release.Name }}
spec:
  clusterRef: {name: {{ .Release.Name }}}
  replicas: 2
{{- end }}
