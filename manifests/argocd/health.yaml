# Lets Argo CD show the health of Lodestone's custom resources. Add this entry to the ConfigMap argocd-cm; if that has
# `resource.customizations` already, add the key "lodestone.dev/*" there.
data:
  resource.customizations: |
    "lodestone.dev/*":
      health.lua: |
        local status = obj.status or {}
        local conditions = {}
        for _, condition in ipairs(status.conditions or {}) do
          conditions[condition.type] = condition
        end
        local ready = conditions.Ready or {status = "Unknown", message = "Ready is not reported yet"}
        local accepted = conditions.Accepted or {}
        local health = "Progressing"
        local failed = {QuorumLost = true, Failed = true, Lost = true}
        if accepted.status == "False" and accepted.observedGeneration == obj.metadata.generation then
          -- These two end without a person.
          if accepted.reason ~= "Waiting" and accepted.reason ~= "RecordDeleting" then
            health = "Degraded"
          end
        elseif ready.status == "False" and failed[status.phase or ""] then
          health = "Degraded"
        elseif status.observedGeneration ~= obj.metadata.generation then
          health = "Progressing"
        elseif ready.status == "True" then
          health = "Healthy"
        elseif status.phase == "Hibernated" or status.phase == "Standby" or status.phase == "Ready" then
          -- A migration in the phase Ready waits for its cut-over.
          health = "Suspended"
        elseif status.phase == "Degraded" or (status.verdict or "Unknown") ~= "Unknown" then
          health = "Degraded"
        end
        return {status = health, message = ready.message}
