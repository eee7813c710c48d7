settings:
  keyring-wrap: file:/wrap/wrap.key
backup:
  existingClaim: weir-backups
serviceAccount:
  create: true
  annotations:
    eks.amazonaws.com/role-arn: arn:aws:iam::111122223333:role/weir
extraVolumes:
  - name: wrap
    secret: {secretName: weir-wrap, defaultMode: 0440}
extraVolumeMounts:
  - {name: wrap, mountPath: /wrap, readOnly: true}
extraEnv:
  - {name: AWS_REGION, value: eu-west-1}
topologySpreadConstraints:
  - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule}
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms:
        - matchExpressions: [{key: disk, operator: Exists}]
