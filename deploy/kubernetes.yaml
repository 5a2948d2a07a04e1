# Three Live Tea nodes on Kubernetes: docs/kubernetes.md. Change the image, the host name in
# LIVETEA_HTTP_PUBLIC_URL and in the Ingress, and the size of the volumes. Make the secret once:
#
#     openssl rand -base64 32 | kubectl create secret generic livetea --from-file=secret=/dev/stdin
#     kubectl apply -f deploy/kubernetes.yaml -f deploy/kubernetes-backup.yaml
apiVersion: v1
kind: Service
metadata:
  name: livetea-nodes
  labels: { app: livetea }
spec: # gives each node a name that stays: livetea-0.livetea-nodes
  clusterIP: None
  publishNotReadyAddresses: true # nodes must find each other before any of them can be ready
  selector: { app: livetea }
  ports:
    - { name: cluster, port: 7000 }
    - { name: admin, port: 4100 }
---
apiVersion: v1
kind: Service
metadata:
  name: livetea
  labels: { app: livetea }
spec: # for browsers
  selector: { app: livetea }
  ports:
    - { name: http, port: 80, targetPort: http }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: livetea
  labels: { app: livetea }
  # Some URLs contain tokens and tickets. With another controller, turn off its access log too.
  annotations: { nginx.ingress.kubernetes.io/enable-access-log: "false" }
spec:
  rules:
    - host: tea.example
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: livetea, port: { name: http } } }
  tls:
    - { hosts: [tea.example], secretName: livetea-tls }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: livetea
  labels: { app: livetea }
spec: # two of three nodes are a majority
  maxUnavailable: 1
  selector: { matchLabels: { app: livetea } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: livetea
  labels: { app: livetea }
spec:
  serviceName: livetea-nodes
  replicas: 3
  podManagementPolicy: Parallel # the first start needs all three; updates still go one by one
  selector: { matchLabels: { app: livetea } }
  template:
    metadata:
      labels: { app: livetea }
    spec:
      # Kubernetes would add LIVETEA_SERVICE_HOST and others, settings unknown to a node.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 45
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        # Otherwise each start opens every file on the volume to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints: # each node on a machine of its own, if there are enough
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: livetea } }
      containers:
        - name: livetea
          image: registry.example/livetea:0.8.0
          env:
            - { name: LIVETEA_NODE_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - name: LIVETEA_CLUSTER_ADVERTISE
              value: $(LIVETEA_NODE_NAME).livetea-nodes:7000
            # These three found the cluster, but only if all are present and empty.
            - name: LIVETEA_CLUSTER_PEERS
              value: >-
                livetea-0=livetea-0.livetea-nodes:7000,
                livetea-1=livetea-1.livetea-nodes:7000,
                livetea-2=livetea-2.livetea-nodes:7000
            # Further pods, and empty ones after a restore, ask the same three to let them in.
            - { name: LIVETEA_CLUSTER_JOIN, value: $(LIVETEA_CLUSTER_PEERS) }
            - { name: LIVETEA_CLUSTER_LISTEN, value: "0.0.0.0:7000" }
            - { name: LIVETEA_ACCOUNTS_REQUIRED, value: "true" }
            - { name: LIVETEA_HTTP_LISTEN, value: ":4000" }
            - { name: LIVETEA_HTTP_PUBLIC_URL, value: "https://tea.example" }
            - { name: LIVETEA_HTTP_BEHIND_PROXY, value: "true" }
            # For commands, backups and Prometheus. The Service for browsers does not lead there.
            - { name: LIVETEA_HTTP_ADMIN_LISTEN, value: ":4100" }
            - { name: LIVETEA_NODE, value: "http://127.0.0.1:4100" }
          ports:
            - { name: http, containerPort: 4000 }
            - { name: admin, containerPort: 4100 }
            - { name: cluster, containerPort: 7000 }
          startupProbe: # a node may check or rebuild its files for a long time first
            httpGet: { path: /livez, port: http }
            periodSeconds: 2
            failureThreshold: 1800
          livenessProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2
            failureThreshold: 2
          lifecycle: # new browsers go to the other nodes before this one closes its port
            preStop: { exec: { command: [sleep, "5"] } }
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/livetea }
            - { name: secret, mountPath: /etc/livetea, readOnly: true }
      volumes:
        - name: secret
          secret: { secretName: livetea, defaultMode: 0440 }
  volumeClaimTemplates: # Kubernetes refuses any later change here
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
