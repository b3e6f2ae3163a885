# Copies a Kafka cluster into the Cluster demo. Apply it in that Cluster's namespace, with both Secrets.
apiVersion: headwater.dev/v1alpha1
kind: Mirror
metadata:
  name: old
spec:
  clusterRef: {name: demo}
  source:
    bootstrapServers: ["old-kafka-bootstrap.kafka:9093"]
    tls: {caSecret: old-cluster-ca-cert}
    sasl: {mechanism: SCRAM-SHA-512, username: mirror, passwordSecret: {name: mirror}}
  topics: {exclude: ["tmp-*"]}
  # Once the lag is 0, stop the clients and add:
  # promote: {topics: ["*"]}
