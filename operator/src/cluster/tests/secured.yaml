apiVersion: headwater.dev/v1alpha1
kind: Cluster
metadata:
  name: demo
  namespace: headwater
  uid: 7c0d3c52-0000-4000-8000-000000000003
spec:
  storage:
    size: 10Gi
  service:
    type: LoadBalancer
  security:
    tls:
      clientCASecret: corp-ca
  external:
    type: ClusterIP
    address: events.example.com:443
    tlsSecret: public-tls
