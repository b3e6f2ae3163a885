{{- if .Values.rbac.create }}
# Permissions for leader election in the operator's namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "headwater.operator" . }}-lease
  namespace: {{ .Release.Namespace }}
  labels: {{- include "headwater.labels" (list . "operator") | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "headwater.operator" . }}-lease
  namespace: {{ .Release.Namespace }}
  labels: {{- include "headwater.labels" (list . "operator") | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "headwater.operator" . }}-lease
subjects:
  - kind: ServiceAccount
    name: {{ include "headwater.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
