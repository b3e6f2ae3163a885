# The chart's values for production.yaml. The monitors and alerts need the Prometheus Operator.
image: {registry: registry.example.com}
requireSecurity: true
userNamespaces: [shop]
# The labels must match the podMonitorSelector and ruleSelector of your Prometheus.
metrics:
  brokerPodMonitor: {enabled: true, labels: {release: prometheus}}
  podMonitor: {enabled: true, labels: {release: prometheus}}
  alerts: {enabled: true, labels: {release: prometheus}}
