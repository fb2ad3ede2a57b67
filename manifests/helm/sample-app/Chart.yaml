apiVersion: v2
name: sample-app
description: An application with an etcd cluster of its own
type: application
version: 2.0.0
