{{- $namespace := include "headwater.exampleNamespace" . }}
# `headwater doctor` creates a temporary topic, produces a record, verifies it, and deletes the topic.
# The test needs a Cluster, which the chart does not create. Helm prints only the pod name of a failed
# test, so the name states that requirement. `helm get notes` shows how to create the Cluster.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "headwater.fullname" . }}-test-needs-cluster-{{ .Values.test.cluster }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "headwater.labels" (list . "test") | nindent 4 }}
  annotations:
    helm.sh/hook: test
    # The pod is kept until the next test, for `helm test --logs` and `kubectl logs`.
    helm.sh/hook-delete-policy: before-hook-creation
    {{- include "headwater.noSidecar" . | nindent 4 }}
    headwater.dev/contexts: |
      current: test
      contexts:
        - name: test
          namespace: {{ $namespace | quote }}
          kubernetes:
            cluster: {{ .Values.test.cluster | quote }}
            namespace: {{ $namespace | quote }}
spec:
  restartPolicy: Never
  activeDeadlineSeconds: 240
  serviceAccountName: {{ include "headwater.fullname" . }}-test
  {{- include "headwater.pod" . | nindent 2 }}
  containers:
    - name: doctor
      {{- include "headwater.container" . | nindent 6 }}
      command: [/usr/bin/headwater]
      args: [doctor, --wait=15s]
      env:
        - name: HEADWATER_CONTEXTS
          value: /etc/headwater/config.yaml
      volumeMounts:
        - name: contexts
          mountPath: /etc/headwater
      resources:
        requests:
          cpu: 10m
          memory: 32Mi
        limits:
          memory: 128Mi
  volumes:
    - name: contexts
      downwardAPI:
        items:
          - path: config.yaml
            fieldRef:
              fieldPath: metadata.annotations['headwater.dev/contexts']
