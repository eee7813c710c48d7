replicas: 3
image:
  repository: weir
  tag: ""
  pullPolicy: IfNotPresent
keys: weir-keys
tls: ""
kms: ""
settings: {}
storage:
  size: 20Gi
  class: ""
resources:
  requests:
    cpu: "1"
    memory: 1Gi
  limits:
    memory: 2Gi
service:
  type: ClusterIP
  port: 8420
federation:
  advertise: ""
  service:
    type: LoadBalancer
    port: 8423
    annotations: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
