# Applies Headwater resources after the operator, and waits until they are Ready.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: streams
  namespace: flux-system
spec:
  dependsOn:
    - name: headwater-operator
  sourceRef:
    kind: GitRepository
    name: flux-system
  path: ./streams
  interval: 10m
  prune: true
  wait: true
  # A rollout or a scale-in must finish within this time.
  timeout: 1h
  # A new resource has no status yet, which Flux would otherwise count as healthy.
  healthCheckExprs:
    - &ready
      apiVersion: headwater.dev/v1alpha1
      kind: Cluster
      current: status.conditions.exists(it, it.type == 'Ready' && it.status == 'True')
      failed: status.conditions.exists(it, it.type == 'Stalled' && it.status == 'True')
    - {<<: *ready, kind: Topic}
    - {<<: *ready, kind: User}
    - {<<: *ready, kind: ConsumerGroup}
    - {<<: *ready, kind: Mirror}
