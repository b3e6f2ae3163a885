{{- if .Values.rbac.create }}
{{- range include "headwater.clusterNamespaces" . | fromJsonArray }}
{{- $kind := eq . "*" | ternary "ClusterRole" "Role" }}
# Permissions to run Clusters, granted in each of clusterNamespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata:
  name: {{ include "headwater.operator" $ }}-clusters
  {{- if ne . "*" }}
  namespace: {{ . }}
  {{- end }}
  labels: {{- include "headwater.labels" (list $ "operator") | nindent 4 }}
rules:
  - apiGroups: [headwater.dev]
    resources: [clusters]
    verbs: [watch]
  # For owner references that block the deletion of the owner.
  - apiGroups: [headwater.dev]
    resources: [clusters/finalizers, users/finalizers]
    verbs: [update]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [services, configmaps, serviceaccounts]
    verbs: [get, list, watch, create, patch]
  # For the Service of spec.external, when that field is removed.
  - apiGroups: [""]
    resources: [services]
    verbs: [delete]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
  # Only events show why a pod cannot be created, or a volume cannot be provisioned or mounted.
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
  # Brokers are restarted by eviction, which respects PodDisruptionBudgets.
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [list, watch, patch, delete]
  # The Secrets of Clusters, Users and Mirrors, and those that their specs name. They are fetched by name: the
  # operator never lists Secrets.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata:
  name: {{ include "headwater.operator" $ }}-clusters
  {{- if ne . "*" }}
  namespace: {{ . }}
  {{- end }}
  labels: {{- include "headwater.labels" (list $ "operator") | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ $kind }}
  name: {{ include "headwater.operator" $ }}-clusters
subjects:
  - kind: ServiceAccount
    name: {{ include "headwater.serviceAccount" $ }}
    namespace: {{ $.Release.Namespace }}
---
{{- end }}
{{- end }}
