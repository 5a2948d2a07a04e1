# Daily backups of the nodes in kubernetes.yaml: docs/kubernetes.md. Change the image and the size
# of the volume. `kubectl delete -f` with this file deletes the backups.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: livetea-backups
  labels: { app: livetea-backup }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 20Gi } }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: livetea-backup
  labels: { app: livetea-backup }
spec:
  replicas: 1
  strategy: { type: Recreate } # only one machine can mount the volume
  selector: { matchLabels: { app: livetea-backup } }
  template:
    metadata:
      labels: { app: livetea-backup }
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: backup
          image: registry.example/livetea:0.8.0
          args: [nightly-backup, --every, 24h]
          env:
            - name: LIVETEA_NODE
              value: "http://livetea-0.livetea-nodes:4100,\
                http://livetea-1.livetea-nodes:4100,\
                http://livetea-2.livetea-nodes:4100"
            - { name: LIVETEA_BACKUP_DIR, value: /var/backups/livetea }
          envFrom: # for copies outside Kubernetes
            - secretRef: { name: livetea-restic, optional: true }
          resources:
            requests: { cpu: 10m, memory: 64Mi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: backups, mountPath: /var/backups }
            - { name: secret, mountPath: /etc/livetea, readOnly: true }
      volumes:
        - name: backups
          persistentVolumeClaim: { claimName: livetea-backups }
        - name: secret
          secret: { secretName: livetea, defaultMode: 0440 }
