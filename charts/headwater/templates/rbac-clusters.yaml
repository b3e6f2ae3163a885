{{- if .Values.rbac.create }}
{{- range include "headwater.clusterNamespaces" . | fromJsonArray }}
# What the operator may do where Clusters are: run them.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "headwater.operator" $ }}-clusters
  namespace: {{ . }}
  labels: {{- include "headwater.labels" (list $ "operator") | nindent 4 }}
rules:
  - apiGroups: [headwater.dev]
    resources: [clusters]
    verbs: [watch]
  - apiGroups: [headwater.dev]
    resources: [clusters/status]
    verbs: [patch]
  # For owner references that block the deletion of the owner.
  - apiGroups: [headwater.dev]
    resources: [clusters/finalizers]
    verbs: [update]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [services, configmaps, serviceaccounts]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
  # Brokers are restarted by eviction, which disruption budgets can refuse.
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [list, watch, patch, delete]
  # One Secret for each Cluster and the one that its spec.tier names, fetched by their names: others
  # are never listed.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "headwater.operator" $ }}-clusters
  namespace: {{ . }}
  labels: {{- include "headwater.labels" (list $ "operator") | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "headwater.operator" $ }}-clusters
subjects:
  - kind: ServiceAccount
    name: {{ include "headwater.serviceAccount" $ }}
    namespace: {{ $.Release.Namespace }}
---
{{- end }}
{{- end }}
