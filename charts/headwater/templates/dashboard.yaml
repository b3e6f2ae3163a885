{{- /* The section is absent after `helm upgrade --reuse-values` from a chart without it. */}}
{{- if and .Values.metrics.dashboard .Values.metrics.dashboard.enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "headwater.fullname" . }}-dashboard
  namespace: {{ .Values.metrics.dashboard.namespace | default .Release.Namespace }}
  labels: {{- include "headwater.labels" (list . "monitoring" .Values.metrics.dashboard.labels) | nindent 4 }}
data:
  headwater.json: | {{- .Files.Get "files/dashboard.json" | trim | nindent 4 }}
{{- end }}
