# A cluster of three brokers, and a topic in it. Its name in the cluster is NAMESPACE/flights.
apiVersion: headwater.dev/v1alpha1
kind: Cluster
metadata:
  name: demo
spec:
  replicas: 3
  storage:
    size: 10Gi
---
apiVersion: headwater.dev/v1alpha1
kind: Topic
metadata:
  name: flights
spec:
  clusterRef:
    name: demo
  partitions: 6
  retention:
    time: 7d
