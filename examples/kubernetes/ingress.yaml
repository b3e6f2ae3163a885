# gRPC from outside Kubernetes to the Cluster of flights.yaml, through ingress-nginx. Any broker serves
# every topic, so one address is enough. An Ingress cannot carry Kafka's protocol.
#
# The Ingress terminates TLS. The headwater command and the Rust SDK have no TLS: use gateway.yaml for them.
#
#   kubectl create secret tls demo-tls --cert tls.crt --key tls.key
#   grpcurl headwater.example.com:443 list
#
# If the Cluster sets spec.service.clientsFrom, add the controller's pods there.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: demo
  annotations:
    nginx.ingress.kubernetes.io/backend-protocol: GRPC
    # Brokers have no authentication. Allow only networks that may read and write every topic.
    nginx.ingress.kubernetes.io/whitelist-source-range: 192.0.2.0/24
    # A stream is one request of unlimited size, and it may be idle for a long time.
    nginx.ingress.kubernetes.io/proxy-body-size: "0"
    nginx.ingress.kubernetes.io/proxy-read-timeout: "3600"
    nginx.ingress.kubernetes.io/proxy-send-timeout: "3600"
spec:
  ingressClassName: nginx
  tls:
    - hosts: [headwater.example.com]
      secretName: demo-tls
  rules:
    - host: headwater.example.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: demo
                port:
                  number: 7650
