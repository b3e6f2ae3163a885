{{- if .Values.uninstallHook.enabled }}
# Runs before the release's resources are deleted, so the operator's ServiceAccount and roles still exist.
# The operator is still running too, so the command takes its Lease to stop it from reconciling.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "headwater.fullname" . }}-release-finalizers
  namespace: {{ .Release.Namespace }}
  labels: {{- include "headwater.labels" (list . "uninstall") | nindent 4 }}
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 2
  # If the image cannot be pulled or the API server rejects a request, the uninstall fails.
  # `helm uninstall --no-hooks` skips this hook.
  activeDeadlineSeconds: 120
  template:
    metadata:
      labels: {{- include "headwater.labels" (list . "uninstall") | nindent 8 }}
      annotations: {{- include "headwater.noSidecar" . | nindent 8 }}
    spec:
      serviceAccountName: {{ include "headwater.serviceAccount" . }}
      automountServiceAccountToken: true
      restartPolicy: Never
      {{- include "headwater.pod" . | nindent 6 }}
      containers:
        - name: release-finalizers
          {{- include "headwater.container" . | nindent 10 }}
          command: [/usr/bin/headwater-operator]
          args: [release-finalizers]
          env: {{- include "headwater.env" . | nindent 12 }}
          {{- with .Values.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
{{- end }}
