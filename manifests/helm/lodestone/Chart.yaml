apiVersion: v2
name: lodestone
description: A control plane for fleets of etcd clusters, whose members run as Pods
type: application
version: 2.0.0
appVersion: "2.0.0"
# Ephemeral containers and restricted Pod Security are stable from this version on.
kubeVersion: ">=1.25.0-0"
keywords: [etcd, backup]
