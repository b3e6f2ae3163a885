# gRPC and Kafka clients from outside Kubernetes to the Cluster of flights.yaml, through ingress-nginx,
# which must run with --enable-ssl-passthrough. Any broker serves every topic, so one address is
# enough. Add this to the Cluster:
#
#   external: {type: ClusterIP, address: "events.example.com:443"}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: demo
  annotations:
    nginx.ingress.kubernetes.io/ssl-passthrough: "true"
spec:
  ingressClassName: nginx
  rules:
    - host: events.example.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: demo-external
                port:
                  number: 443
