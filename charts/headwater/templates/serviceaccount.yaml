{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "headwater.serviceAccount" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "headwater.labels" (list . "operator") | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
# Pods that need the token enable it in their own spec.
automountServiceAccountToken: false
{{- end }}
