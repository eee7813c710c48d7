# Three nodes. Make the secret first: kubectl create secret generic weir-keys --from-literal=cluster-key="$(head -c 32 /dev/urandom | base64)"
# The nodes pull the image from your registry: weir obs scaffold k8s --image writes its name into these manifests.
# For backups, a service account, a restore and scaling down, see weir docs show operating/kubernetes.
# Generated from deploy/helm/weir: go -C deploy/helm/check test -update
# Evict at most one node at a time, for example when machines are drained.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: weir
  labels:
    app.kubernetes.io/name: weir
    app.kubernetes.io/instance: weir
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: weir
      app.kubernetes.io/instance: weir
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: weir
  labels:
    app.kubernetes.io/name: weir
    app.kubernetes.io/instance: weir
spec:
  replicas: 3
  serviceName: weir-nodes
  # A node is ready only when a majority is running, so no pod may wait for another one.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: weir
      app.kubernetes.io/instance: weir
  template:
    metadata:
      labels:
        app.kubernetes.io/name: weir
        app.kubernetes.io/instance: weir
    spec:
      # A node transfers leadership and finishes its requests before it exits.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false # otherwise nodes read variables such as WEIR_PORT as settings
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/instance: weir
              app.kubernetes.io/name: weir
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/instance: weir
              app.kubernetes.io/name: weir
      affinity:
        # The scheduler ignores both constraints for machines that have no zone label.
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/instance: weir
                    app.kubernetes.io/name: weir
      containers:
        - name: weir
          image: "weir:dev"
          imagePullPolicy: IfNotPresent
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: "1"
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            - name: keys
              mountPath: /keys
              readOnly: true
          args: [serve]
          env:
            - name: WEIR_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: WEIR_ADVERTISE # the stable name of the pod, because its IP address can change
              value: $(WEIR_NODE_ID).weir-nodes
            - name: WEIR_LISTEN
              value: 0.0.0.0:8420
            - name: WEIR_CLUSTER_LISTEN
              value: 0.0.0.0:8421
            - name: WEIR_GOSSIP_LISTEN
              value: 0.0.0.0:8422
            - name: WEIR_JOIN
              value: weir-0.weir-nodes:8422,weir-1.weir-nodes:8422,weir-2.weir-nodes:8422
            - name: WEIR_BOOTSTRAP_EXPECT
              value: "3"
            - name: WEIR_CLUSTER_KEY_FILE
              value: /keys/cluster-key
            - name: WEIR_HOST_KEY
              valueFrom:
                secretKeyRef:
                  name: weir-keys
                  key: host-key
                  optional: true
            - name: WEIR_ROOT_KEY
              valueFrom:
                secretKeyRef:
                  name: weir-keys
                  key: root-key
                  optional: true
            - name: WEIR_ALLOW_PLAIN_HTTP
              value: "true"
            - name: WEIR_DATA
              value: /data
            - name: GOMEMLIMIT
              value: "1431655765"
          ports:
            - name: http
              containerPort: 8420
            - name: cluster
              containerPort: 8421
            - name: gossip
              containerPort: 8422
            - name: gossip-udp
              containerPort: 8422
              protocol: UDP
          # A node gets a day to copy the state and to find a majority, because a restart begins the copy again.
          startupProbe:
            httpGet:
              path: /startupz
              port: http
              scheme: HTTP
            periodSeconds: 2
            failureThreshold: 43200
          livenessProbe:
            httpGet:
              path: /livez
              port: http
              scheme: HTTP
            periodSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
              scheme: HTTP
            periodSeconds: 2
            failureThreshold: 2
      volumes:
        - name: keys
          secret:
            secretName: weir-keys
            defaultMode: 0440
            items:
              - key: cluster-key
                path: cluster-key
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
---
# For clients: routes to any ready node.
apiVersion: v1
kind: Service
metadata:
  name: weir
  labels:
    app.kubernetes.io/name: weir
    app.kubernetes.io/instance: weir
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: weir
    app.kubernetes.io/instance: weir
  ports:
    - name: http
      port: 8420
      targetPort: http
---
# For the nodes: DNS names of all pods, even before they are ready, so that they can find each other.
apiVersion: v1
kind: Service
metadata:
  name: weir-nodes
  labels:
    app.kubernetes.io/name: weir
    app.kubernetes.io/instance: weir
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: weir
    app.kubernetes.io/instance: weir
  ports:
    - name: http
      port: 8420
    - name: cluster
      port: 8421
    - name: gossip
      port: 8422
    - name: gossip-udp
      port: 8422
      protocol: UDP
