# A cluster of three brokers with one topic and one user. Clients address the topic as NAMESPACE/flights.
apiVersion: headwater.dev/v1alpha1
kind: Cluster
metadata:
  name: demo
spec:
  replicas: 3
  # TLS, logins and permissions.
  security: {}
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
---
# The Secret departures gets this user's password and client configuration.
apiVersion: headwater.dev/v1alpha1
kind: User
metadata:
  name: departures
spec:
  clusterRef:
    name: demo
  allow:
    - role: consume
      topics: [flights]
      groups: [departures]
