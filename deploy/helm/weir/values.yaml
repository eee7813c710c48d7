# Number of nodes: 3, or 5 to tolerate a failure while another node is replaced. An even number adds no fault tolerance.
# Before you lower it, remove the nodes from the cluster: see weir docs show operating/kubernetes.
replicas: 3

# `make push IMAGE=registry.example.org/weir:1.0` builds the image and pushes it to your registry, from which the nodes pull it.
# `make image` builds weir:dev, which exists only on the machine that built it.
image:
  repository: weir
  tag: "" # the chart's appVersion when empty
  pullPolicy: IfNotPresent

# The secret with `cluster-key` and, optionally, `root-key` and `host-key`. Create it first:
#   kubectl create secret generic weir-keys --from-literal=cluster-key="$(head -c 32 /dev/urandom | base64)"
keys: weir-keys

# The secret of type kubernetes.io/tls for HTTPS. Without it the nodes serve plain HTTP inside the Kubernetes cluster, and a
# proxy in front of them must terminate TLS.
tls: ""

# The secret with the environment variables for the wrappers of the setting keyring-wrap, such as VAULT_TOKEN.
kms: ""

# Settings of `weir serve` by name; see deploy/weir.conf.sample.
settings: {}
#  log-level: warn
#  keyring-wrap: transit:https://bao.example.org:8200/transit/weir
#  scrub-rate: 64MiB
#  max-streams: "5000" # for the watches of browsers and other clients, on each node
#  ops-listen: 0.0.0.0:8424 # serves /metrics on a separate port of the pods that no service exposes

# The volume of each node. Kubernetes does not allow an upgrade to change these values.
storage:
  size: 20Gi
  class: "" # storage class; the default class when empty. Use block storage, not a network file system

# A claim with the access mode ReadWriteMany for scheduled backups. All nodes mount it at /backups, which becomes the
# setting backup-to. For a bucket, set backup-to under `settings` instead.
backup:
  existingClaim: ""

# With `from`, helm install starts no nodes, and a job restores a backup to the volume of the first one.
# weir docs show operating/kubernetes has the steps.
restore:
  from: "" # /backups, or s3://BUCKET/PREFIX
  args: [] # further flags of weir backup restore, such as --at=2h

# The identity of the pods, for example for an IAM role with access to S3 or AWS KMS.
serviceAccount:
  create: false
  name: "" # when empty: the name of the release with `create`, and otherwise the default account of the namespace
  annotations: {} # such as eks.amazonaws.com/role-arn
  automountToken: false # Weir does not call the Kubernetes API, but an injected Vault agent needs the token

# Further volumes, mounts and environment variables, as in the specification of a pod.
extraVolumes: []
#  - name: wrap
#    secret: {secretName: weir-wrap, defaultMode: 0440}
extraVolumeMounts: []
#  - {name: wrap, mountPath: /wrap, readOnly: true}
extraEnv: []

# The Go heap of a node (GOMEMLIMIT) is limited to two thirds of the memory limit.
# The processes of plugins count towards the limit too: add 100Mi for each, up to 16.
resources:
  requests:
    cpu: "1"
    memory: 1Gi
  limits:
    memory: 2Gi

service:
  type: ClusterIP
  port: 8420

# Connectors with other organizations need a port that their clusters can reach. Setting `advertise` to the public host and port
# of the service <release>-federation creates that service. The load balancer must pass TCP through, and the pods must reach it too.
federation:
  advertise: "" # such as weir.example.org:8423
  service:
    type: LoadBalancer
    port: 8423
    annotations: {}

# By default, the scheduler prefers different machines and zones. A list replaces that default, and a constraint
# without a labelSelector gets the one of the nodes.
topologySpreadConstraints: []
#  - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule}
affinity: {}

podAnnotations: {}
nodeSelector: {}
tolerations: []
