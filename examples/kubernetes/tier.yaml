# A cluster that uploads sealed segments to a bucket, and a topic with ten years of retention, of which
# the last day stays on the brokers' disks. The bucket must exist. Create the Secret with its credentials:
#
#   kubectl create secret generic tier-key --from-file=access_key_id --from-file=secret_access_key
apiVersion: headwater.dev/v1alpha1
kind: Cluster
metadata:
  name: archive
spec:
  storage:
    size: 10Gi
  tier:
    backend: s3
    bucket: acme-logs
    prefix: headwater/archive
    region: eu-central-1
    # For S3-compatible servers other than AWS:
    # endpoint: https://minio.example.com:9000
    credentialsSecret:
      name: tier-key
---
apiVersion: headwater.dev/v1alpha1
kind: Topic
metadata:
  name: orders
spec:
  clusterRef:
    name: archive
  partitions: 6
  retention:
    time: 3650d
  tiering: true
  localRetention:
    time: 1d
