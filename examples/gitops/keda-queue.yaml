# One worker for every 100 unfinished records of the queue `emails`. Needs KEDA, and the chart value
# metrics.brokerPodMonitor.enabled.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: emails
spec:
  scaleTargetRef:
    name: emails
  # A declared queue has a backlog without any worker. It includes the records that workers hold.
  minReplicaCount: 0
  maxReplicaCount: 50
  triggers:
    - type: prometheus
      metadata:
        serverAddress: http://prometheus-operated.monitoring.svc:9090
        # Two brokers report a queue for a moment when its coordinator moves.
        query: sum(max by (topic) (headwater_queue_backlog_records{headwater_cluster="demo", queue="emails"}))
        threshold: "100"
        # A missing metric must not count as an empty queue.
        ignoreNullValues: "false"
