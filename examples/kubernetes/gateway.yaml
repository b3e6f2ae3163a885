# gRPC and Kafka clients from outside Kubernetes to the Cluster of flights.yaml, through a Gateway that
# passes TLS through. Any broker serves every topic, so one address is enough. Add this to the Cluster:
#
#   external: {type: ClusterIP, address: "events.example.com:443"}
#
# TLSRoute has the version v1 from Gateway API 1.5.
# Connections stay open for hours: raise the idle timeout of your Gateway implementation.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: demo-gateway
spec:
  # Choose a class from `kubectl get gatewayclass`.
  gatewayClassName: example
  listeners:
    - name: events
      protocol: TLS
      port: 443
      hostname: events.example.com
      tls:
        mode: Passthrough
---
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata:
  name: demo
spec:
  parentRefs:
    - name: demo-gateway
      sectionName: events
  hostnames: [events.example.com]
  rules:
    - backendRefs:
        - name: demo-external
          port: 443
