# The queue `emails` and its topic. A record that fails three times goes to the topic `emails.dlq`.
apiVersion: headwater.dev/v1alpha1
kind: Topic
metadata:
  name: emails
spec:
  clusterRef:
    name: demo
---
apiVersion: headwater.dev/v1alpha1
kind: ConsumerGroup
metadata:
  name: emails
spec:
  clusterRef:
    name: demo
  queue:
    topics: [emails]
    deliveryLimit: 3
    backoff: 10s
  lagObjective:
    time: 5m
