# Restores the newest backup into the volume of the pod livetea-0, and makes that volume if it is
# lost. Set the image and the size of the volume as in kubernetes.yaml, and follow
# docs/kubernetes.md. Afterwards, delete only the Job: `kubectl delete -f` with this file deletes
# the restored data, too.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-livetea-0 # the StatefulSet finds the claim by this name
  labels: { app: livetea }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 10Gi } }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: livetea-restore
  labels: { app: livetea-restore }
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: { app: livetea-restore }
    spec:
      restartPolicy: Never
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
        - name: restore
          image: registry.example/livetea:0.8.0
          # The folder, or one file such as /var/backups/livetea/Mon.bak
          args: [restore, /var/backups/livetea, --replace]
          env:
            - { name: LIVETEA_NODE_NAME, value: livetea-0 }
            - { name: LIVETEA_BACKUP_DIR, value: /var/backups/livetea }
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/livetea }
            - { name: backups, mountPath: /var/backups, readOnly: true }
      volumes:
        - name: data
          persistentVolumeClaim: { claimName: data-livetea-0 }
        - name: backups
          persistentVolumeClaim: { claimName: livetea-backups }
