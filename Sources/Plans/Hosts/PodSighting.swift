package import Model

/// What Kubernetes says about the Pod of a host.
package enum PodSighting: Equatable, Sendable {
    /// Kubernetes does not answer.
    case unknown
    /// It has no such Pod; with its reason for refusing to create one, or an empty one.
    case missing(refusal: String)
    case found(PodState)

    /// Whether the agent is worth a call.
    ///
    /// A name that is asked for before its Pod runs stays unknown in the caches of the DNS. A host that has answered
    /// is always asked, because the API server may be wrong.
    package func mayAnswer(_ host: EtcdHost) -> Bool {
        if case .found(let state) = self, state.isRunning { return true }
        return self == .unknown || host.status.observedTime != nil
    }

    /// The status of the Pod after the former one; `isEnding` is the word of the agent.
    func status(after former: HostPodStatus?, isEnding: Bool) -> HostPodStatus {
        var status = former ?? HostPodStatus()
        status.ending = isEnding
        switch self {
        case .unknown: status.problem = ""
        case .missing(let refusal):
            (status.node, status.ip) = ("", "")
            status.problem = refusal.isEmpty ? "its Pod is being created" : "its Pod cannot be created: \(refusal)"
        case .found(let state):
            (status.node, status.ip, status.problem) = (state.node, state.ip, state.problem)
            status.limits = state.limits.isEmpty ? nil : state.limits
            guard let time = state.memoryKillTime, time != status.memoryKills?.time else { break }
            status.memoryKills = MemoryKills(
                count: (status.memoryKills?.count ?? 0) + 1, time: time, member: "", limit: state.limits.memory)
        }
        return status
    }
}
