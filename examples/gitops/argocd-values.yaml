# Values for Argo CD's chart. Without the chart, put the entry into the ConfigMap argocd-cm.
configs:
  cm:
    resource.customizations: |
      "headwater.dev/*":
        health.lua: |
          local status = obj.status or {}
          local health = {status = "Progressing", message = "waiting for the operator"}
          if status.observedGeneration ~= obj.metadata.generation then
            return health
          end
          for _, condition in ipairs(status.conditions or {}) do
            if condition.type == "Ready" then
              health.message = condition.message
            end
            if condition.status == "True" and condition.type == "Ready" then
              health.status = "Healthy"
            elseif condition.status == "True" and condition.type == "Stalled" then
              health.status = condition.reason == "Paused" and "Suspended" or "Degraded"
            end
          end
          return health
