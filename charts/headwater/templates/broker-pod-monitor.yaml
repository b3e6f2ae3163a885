{{- /* The section is absent after `helm upgrade --reuse-values` from a chart without it. */}}
{{- if and .Values.metrics.brokerPodMonitor .Values.metrics.brokerPodMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "headwater.fullname" . }}-brokers
  namespace: {{ .Release.Namespace }}
  labels: {{- include "headwater.labels" (list . "monitoring" .Values.metrics.brokerPodMonitor.labels) | nindent 4 }}
spec:
  namespaceSelector:
    {{- if has "*" (include "headwater.clusterNamespaces" . | fromJsonArray) }}
    any: true
    {{- else }}
    matchNames: {{ include "headwater.clusterNamespaces" . }}
    {{- end }}
  selector:
    matchLabels:
      app.kubernetes.io/name: headwater
      app.kubernetes.io/component: broker
  podMetricsEndpoints:
    - port: http
      path: /metrics
      {{- with .Values.metrics.brokerPodMonitor.interval }}
      interval: {{ . }}
      {{- end }}
      relabelings:
        # Many installations use the label `cluster` for the Kubernetes cluster.
        - action: replace
          sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance]
          targetLabel: headwater_cluster
{{- end }}
