{{- /* The section is absent after `helm upgrade --reuse-values` from a chart without it. */}}
{{- if and .Values.metrics.alerts .Values.metrics.alerts.enabled }}
{{- $namespaces := dict "broker" (include "headwater.clusterNamespaces" . | fromJsonArray | join "|") "operator" .Release.Namespace }}
{{- $operatorIsScraped := or .Values.metrics.podMonitor.enabled .Values.metrics.service.enabled }}
{{- $disabled := .Values.metrics.alerts.disabled | default list }}
{{- $unknown := $disabled }}
{{- $groups := list }}
{{- range $component, $pattern := $namespaces }}
  {{- $file := $.Files.Get (printf "files/%s-alerts.yaml" $component) }}
  {{- $group := first ($file | replace `namespace=~".+"` (printf "namespace=~%q" $pattern) | fromYaml).groups }}
  {{- $rules := list }}
  {{- range $group.rules }}
    {{- $unknown = without $unknown .alert }}
    {{- if not (has .alert $disabled) }}
      {{- $rules = append $rules . }}
    {{- end }}
  {{- end }}
  {{- if and $rules (or (eq $component "broker") $operatorIsScraped) }}
    {{- $groups = append $groups (set $group "rules" $rules) }}
  {{- end }}
{{- end }}
{{- with $unknown }}
  {{- fail (printf "metrics.alerts.disabled names unknown alerts: %s" (join ", " .)) }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "headwater.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "headwater.labels" (list . "monitoring" .Values.metrics.alerts.labels) | nindent 4 }}
spec:
  groups: {{- toYaml $groups | nindent 4 }}
{{- end }}
