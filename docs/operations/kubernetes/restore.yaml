# Restores the backup of backup.yaml into the empty cluster of kvstore.yaml. See docs/operations/kubernetes.md.
apiVersion: batch/v1
kind: Job
metadata: { name: kvstore-restore }
spec:
  # A refused restore needs a decision, so it is not repeated.
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      enableServiceLinks: false
      automountServiceAccountToken: false
      # With the container's security context, this meets the Pod Security level "restricted".
      securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: restore
          image: kvstore
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          command: [kv, restore, "s3://my-bucket/kvstore"]
          env:
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: KV_NODE, value: "https://kvstore-0.kvstore.$(NAMESPACE).svc:8080" }
            - { name: KV_PASSWORD, valueFrom: { secretKeyRef: { name: kvstore, key: password } } }
            - { name: KV_CA, value: /tls/ca.pem }
          # AWS_REGION, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for storage other than Amazon's, AWS_ENDPOINT_URL_S3.
          envFrom: [{ secretRef: { name: kvstore-backup } }]
          resources: { requests: { cpu: 500m, memory: 1Gi }, limits: { memory: 1Gi } }
          volumeMounts:
            - { name: tls, mountPath: /tls, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        # The restore downloads a full backup into this volume.
        - { name: tmp, emptyDir: {} }
        - { name: tls, secret: { secretName: kvstore-tls, items: [{ key: ca.pem, path: ca.pem }] } }
