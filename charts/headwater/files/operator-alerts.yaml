# A Prometheus rule file. The chart narrows each namespace matcher to the namespaces of the release.
groups:
  - name: headwater-operator
    rules:
      - alert: HeadwaterOperatorDown
        expr: absent(headwater_operator_leader{namespace=~".+"} == 1)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: No operator holds the Lease.
          description: >-
            Changes to Clusters and Topics are not applied. Brokers keep running. Check the operator's pods.
      - alert: HeadwaterReconciliationsFailing
        expr: sum by (namespace, kind) (rate(headwater_operator_reconciliations_total{namespace=~".+", result="error"}[10m])) > 0
        for: 20m
        labels:
          severity: warning
        annotations:
          summary: The operator keeps failing to reconcile.
          description: >-
            Reconciliations of {{ $labels.kind }} resources fail. Read the log of the operator in namespace
            {{ $labels.namespace }}.
