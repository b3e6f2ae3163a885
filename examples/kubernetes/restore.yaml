# A cluster that restores itself from its bucket, with topics, group offsets and users. It starts empty only
# if the bucket has no cluster of this namespace and name. The Secret tier-key is the one of tier.yaml.
apiVersion: headwater.dev/v1alpha1
kind: Cluster
metadata:
  name: shop
spec:
  replicas: 3
  storage:
    size: 10Gi
  security: {}
  tier:
    backend: s3
    bucket: acme-logs
    prefix: headwater/shop
    region: eu-central-1
    credentialsSecret:
      name: tier-key
    # A restore lacks at most the records of this last period.
    recoveryPoint: 1m
