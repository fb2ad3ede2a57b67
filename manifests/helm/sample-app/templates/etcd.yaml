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
  tls: {automatic: true}
  backup:
    interval: 1h
    retention: {keepLast: 24, daily: 7}
    log: {interval: 5s}         # every change, so that any point in time can be restored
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
