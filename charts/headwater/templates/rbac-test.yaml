{{- $namespace := include "headwater.exampleNamespace" . }}
{{- $name := printf "%s-test" (include "headwater.fullname" .) }}
# Lets `helm test` reach the Cluster as `headwater context import` does, whether or not it needs a login.
# These are not hooks, because `helm test --logs` takes every hook for a pod.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "headwater.labels" (list . "test") | nindent 4 }}
{{- if .Values.rbac.create }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ $namespace }}
  labels: {{- include "headwater.labels" (list . "test") | nindent 4 }}
rules:
  - apiGroups: [headwater.dev]
    resources: [clusters]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
  - apiGroups: [""]
    resources: [serviceaccounts/token]
    resourceNames: [{{ .Values.test.cluster }}-admin]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ $namespace }}
  labels: {{- include "headwater.labels" (list . "test") | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
    namespace: {{ .Release.Namespace }}
{{- end }}
