# A cluster of three brokers with one topic. Clients address the topic as NAMESPACE/flights.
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
