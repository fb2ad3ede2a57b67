import Model

/// The autopilot of a cluster, as `lodestone describe` shows it.
struct AutopilotText {
    let cluster: EtcdCluster
    let paint: Paint

    /// The number of decisions that are shown; the record has more.
    private static let shownDecisions: Int = 5

    /// The lines; none without `spec.autopilot`.
    var lines: [String] {
        guard let mode = cluster.spec.autopilot?.mode else { return [] }
        let (state, own) = (cluster.status.autopilot ?? ClusterAutopilotStatus(), cluster.autopilotSettings)
        let values = [own.quota.map { "quota \($0)" }, own.memory.map { "memory \($0)" }, own.cpu.map { "CPU \($0)" }]
            .compactMap(\.self)
        let head = mode.rawValue + (values.isEmpty ? "" : "; instead of the spec: \(values.joined(separator: ", "))")
        let decisions = state.decisions.prefix(Self.shownDecisions).map {
            "\($0.time): \($0.subject.rawValue) from \($0.from) to \($0.to): \($0.reason): \($0.message)"
        }
        return [head] + (state.message.isEmpty ? [] : [state.message]) + decisions
            + state.advice.flatMap { $0.lines(after: "Advice: ", paint) }
    }
}
