import Model

/// A state that `lodestone wait` waits for.
enum WaitGoal: Sendable, Equatable, OptionValue {
    /// A condition has a status that belongs to the current generation of the spec.
    case condition(ConditionType, String)
    /// The status has a phase.
    case phase(String)
    /// The record exists.
    case create
    /// The record does not exist.
    case delete
    case ready

    init?(argument: String) {
        let parts = argument.split(separator: "=", omittingEmptySubsequences: false).map(String.init)
        switch (parts[0].lowercased(), parts.count) {
        case ("condition", 2) where !parts[1].isEmpty: self = .condition(ConditionType(rawValue: parts[1]), "True")
        case ("condition", 3) where !parts[1].isEmpty && !parts[2].isEmpty:
            self = .condition(ConditionType(rawValue: parts[1]), parts[2])
        case ("phase", 2) where !parts[1].isEmpty: self = .phase(parts[1])
        case ("create", 1): self = .create
        case ("delete", 1): self = .delete
        case ("ready", 1): self = .ready
        default: return nil
        }
    }

    static var expectation: String { "condition=Ready, phase=Succeeded, create, delete or ready" }
    static var placeholder: String { "GOAL" }

    var argument: String {
        switch self {
        case .condition(let type, let status):
            status == "True" ? "condition=\(type.rawValue)" : "condition=\(type.rawValue)=\(status)"
        case .phase(let phase): "phase=\(phase)"
        case .create: "create"
        case .delete: "delete"
        case .ready: "ready"
        }
    }

    /// The state as it follows "is" in a sentence.
    var words: String {
        switch self {
        case .condition(let type, let status): status == "True" ? type.rawValue : "\(type.rawValue)=\(status)"
        case .phase(let phase): phase
        case .create: "created"
        case .delete: "deleted"
        case .ready: "ready"
        }
    }

    /// What follows the name of a record that does not meet the goal.
    func miss(of kind: Kind) -> String {
        // A migration also has a phase Ready.
        kind == EtcdMigration.kind && words.lowercased() == "ready" && self != .phase(words)
            ? "does not have the condition Ready" : "is not \(words)"
    }

    /// Returns whether a record meets the goal, and its state as text.
    func judge(_ record: Value?) -> (isMet: Bool, state: String) {
        switch self {
        case .create: (record != nil, "it does not exist yet")
        case .delete: (record == nil, "it still exists")
        case .ready: (false, "")
        case .phase(let wanted): judgePhase(record, wanted)
        case .condition(let type, let status): judgeCondition(record, type.rawValue, status)
        }
    }

    private func judgePhase(_ record: Value?, _ wanted: String) -> (isMet: Bool, state: String) {
        guard let record else { return (false, "it does not exist") }
        let phase = record[path: "status", "phase"]?.string ?? "it has no phase yet"
        let message = record[path: "status", "message"]?.string.flatMap { $0.isEmpty ? nil : ": \($0)" } ?? ""
        return (phase.lowercased() == wanted.lowercased(), "\(phase)\(message)")
    }

    /// Compares type and status without regard to case and ignores a condition of an older generation, as `kubectl
    /// wait` does.
    private func judgeCondition(_ record: Value?, _ type: String, _ status: String) -> (isMet: Bool, state: String) {
        guard let record else { return (false, "it does not exist") }
        let conditions = record[path: "status", "conditions"]?.array ?? []
        guard let condition = conditions.first(where: { $0["type"]?.string?.lowercased() == type.lowercased() }) else {
            return (false, "\(type) is not reported yet")
        }
        let present = condition["status"]?.string ?? "Unknown"
        let observed = condition["observedGeneration"]?.integer ?? record[path: "status", "observedGeneration"]?.integer
        if let observed, let generation = record[path: "metadata", "generation"]?.integer, observed < generation {
            return (false, "\(type) is \(present) for an older generation of the spec")
        }
        if record["kind"]?.string == EtcdMigration.kind.name, condition["type"] == "Ready",
            condition["reason"] == "Ready", present == "False", status.lowercased() == "true"
        {
            let message: String = condition["message"]?.string ?? ""
            return (
                false,
                "it waits for its cut-over (\(message)); to wait only until the copy is verified, use --for phase=Ready"
            )
        }
        let detail = [condition["reason"]?.string, condition["message"]?.string].compactMap(\.self)
            .filter { !$0.isEmpty }.joined(separator: ": ")
        return (
            present.lowercased() == status.lowercased(),
            "\(type) is \(present)\(detail.isEmpty ? "" : " (\(detail))")"
        )
    }
}
