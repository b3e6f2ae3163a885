apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "headwater.operator" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "headwater.labels" (list . "operator") | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: {{- include "headwater.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "headwater.labels" (list . "operator" .Values.podLabels) | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "headwater.serviceAccount" . }}
      automountServiceAccountToken: true
      {{- include "headwater.pod" . | nindent 6 }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{- toYaml . | nindent 8 }}
      {{- else }}
      # A preference, so that all pods also run on a single node. An upgrade spreads the new pods among themselves.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "headwater.selector" . | nindent 14 }}
          matchLabelKeys: [pod-template-hash]
      {{- end }}
      {{- if not .Values.affinity }}
      # Not a second constraint, because the scheduler would then ignore both on nodes without a zone.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: {{- include "headwater.selector" . | nindent 20 }}
                matchLabelKeys: [pod-template-hash]
      {{- end }}
      containers:
        - name: operator
          {{- include "headwater.container" . | nindent 10 }}
          command: [/usr/bin/headwater-operator]
          {{- with .Values.extraArgs }}
          args: {{- toYaml . | nindent 12 }}
          {{- end }}
          env: {{- include "headwater.env" . | nindent 12 }}
          ports:
            - name: http
              containerPort: 7680
              protocol: TCP
          livenessProbe:
            httpGet:
              path: /livez
              port: http
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
          {{- with .Values.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
