# One consumer for every 1,000 unread records of the group `billing`. Needs KEDA, and the chart value
# metrics.brokerPodMonitor.enabled.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: billing
spec:
  scaleTargetRef:
    name: billing
  # A group has no lag before its first commit, so one consumer must run.
  minReplicaCount: 1
  # The number of partitions.
  maxReplicaCount: 6
  triggers:
    - type: prometheus
      metadata:
        serverAddress: http://prometheus-operated.monitoring.svc:9090
        # Two brokers report a group for a moment when its coordinator moves.
        query: sum(max by (topic) (headwater_group_lag_records{headwater_cluster="demo", group="billing"}))
        threshold: "1000"
