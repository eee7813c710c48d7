apiVersion: v2
name: weir
description: A replicated store in which anything can be isolated, shared, traced and rolled back
type: application
version: 0.2.0
appVersion: dev
kubeVersion: ">=1.27.0-0"
