# A lag objective for the group `billing` of flights.yaml, and a one-time reset of its offsets.
apiVersion: headwater.dev/v1alpha1
kind: ConsumerGroup
metadata:
  name: billing
spec:
  clusterRef:
    name: demo
  lagObjective:
    records: 10000
    time: 5m
  # Applied once, when the group has no members, unless the deadline has passed.
  # reset:
  #   to: time
  #   time: "2027-01-04T06:00:00Z"
  #   deadline: "2027-01-04T18:00:00Z"
