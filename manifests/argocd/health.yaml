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
        local progress = conditions.Progressing or {}
        local health = "Progressing"
        local failed = {QuorumLost = true, Failed = true, Lost = true}
        -- The reasons of Ready with which the data is in doubt, or the goal cannot be reached.
        local wrong = {
          MembersDiffer = true, BackupInDoubt = true, Withdrawn = true, EndsDiffer = true, SourceHistoryChanged = true,
          LateWritesConflict = true, WritesAfterCutover = true, FreezeLifted = true, DestinationGone = true,
          AlreadyCompleted = true, NotProven = true,
        }
        local isStopped = progress.status == "False" and progress.reason ~= "UpToDate"
          and progress.observedGeneration == obj.metadata.generation
        if accepted.status == "False" and accepted.observedGeneration == obj.metadata.generation then
          -- These two end without a person.
          if accepted.reason ~= "Waiting" and accepted.reason ~= "RecordDeleting" then
            health = "Degraded"
          end
        elseif ready.status == "False" and (failed[status.phase or ""] or wrong[ready.reason or ""] or isStopped) then
          health = "Degraded"
        elseif ready.reason == "Paused" then
          health = "Suspended"
        elseif status.observedGeneration ~= obj.metadata.generation then
          health = "Progressing"
        elseif ready.status == "True" then
          health = "Healthy"
        elseif status.phase == "Hibernated" or status.phase == "Standby" or ready.reason == "AwaitingApproval" then
          health = "Suspended"
        elseif status.phase == "Degraded" or (status.verdict or "Unknown") ~= "Unknown" then
          health = "Degraded"
        end
        return {status = health, message = ready.message}
