{{- if .Values.rbac.create }}
{{- range .Values.userNamespaces }}
# Permissions to write the Secrets of Users, granted in each of userNamespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "headwater.operator" $ }}-users
  namespace: {{ . | quote }}
  labels: {{- include "headwater.labels" (list $ "operator") | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create, patch]
  # For owner references that block the deletion of the owner.
  - apiGroups: [headwater.dev]
    resources: [users/finalizers]
    verbs: [update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "headwater.operator" $ }}-users
  namespace: {{ . | quote }}
  labels: {{- include "headwater.labels" (list $ "operator") | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "headwater.operator" $ }}-users
subjects:
  - kind: ServiceAccount
    name: {{ include "headwater.serviceAccount" $ }}
    namespace: {{ $.Release.Namespace }}
---
{{- end }}
{{- end }}
