{{- if .Values.rbac.create }}
# What the operator may do in every namespace: follow Topics and say how they are, and let go of
# Clusters, also where its other rights have gone before: with their namespace, or with a value.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "headwater.operator" . }}
  labels: {{- include "headwater.labels" (list . "operator") | nindent 4 }}
rules:
  - apiGroups: [headwater.dev]
    resources: [clusters]
    verbs: [get, list, patch]
  - apiGroups: [headwater.dev]
    resources: [topics]
    verbs: [get, list, watch, patch]
  - apiGroups: [headwater.dev]
    resources: [topics/status]
    verbs: [patch]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
  # Whether the namespace of a Cluster or Topic is being deleted.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  # The zone of a broker's node, whether that node was deleted, and whether there are other zones.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list]
  # Whether the volume of a deleted node was bound to that node or to its zone.
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "headwater.operator" . }}
  labels: {{- include "headwater.labels" (list . "operator") | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "headwater.operator" . }}
subjects:
  - kind: ServiceAccount
    name: {{ include "headwater.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
