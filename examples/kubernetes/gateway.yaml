# gRPC from outside Kubernetes to the Cluster of flights.yaml, through the Gateway API. Any broker serves
# every topic, so one address is enough. A GRPCRoute cannot carry Kafka's protocol.
#
#   headwater topic list --endpoint GATEWAY_ADDRESS:7650
#
# Brokers have no authentication. Anyone who reaches the Gateway can read and write every topic.
# Streams stay open for hours: turn off the request timeout of your Gateway implementation.
# If the Cluster sets spec.service.clientsFrom, add the Gateway's pods there.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: demo-gateway
spec:
  # Choose a class with a private address from `kubectl get gatewayclass`.
  gatewayClassName: internal
  listeners:
    # HTTP/2 without TLS, because the headwater command and the Rust SDK have no TLS.
    - name: grpc
      protocol: HTTP
      port: 7650
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata:
  name: demo
spec:
  parentRefs:
    - name: demo-gateway
      sectionName: grpc
  rules:
    - backendRefs:
        - name: demo
          port: 7650
