apiVersion: v2
name: grapevine
description: One Grapevine agent on every node, with Consul's HTTP API and DNS
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.30.0-0"
