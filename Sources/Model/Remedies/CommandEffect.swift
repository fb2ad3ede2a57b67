/// What a `lodestone` command that a message prints does to the record that it names.
package enum CommandEffect: Sendable, Equatable {
    /// The command has the effect of this JSON merge patch.
    case patch(Kind, Value)
    /// A person chooses the change, for which the message names the fields.
    case edit
    /// The command adds an entry to the list with this name in a rollout's spec.
    case addition(String)

    /// The commands whose change follows from their name, with the kind of their first operand.
    private static let fixed: [[String]: (kind: Kind, spec: Value)] = [
        ["migrate", "approve"]: (EtcdMigration.kind, ["cutover": ["approved": true]]),
        ["migrate", "cancel"]: (EtcdMigration.kind, ["goal": MigrationGoal.cancelled.encoded]),
        ["migrate", "rollback"]: (EtcdMigration.kind, ["goal": MigrationGoal.rolledBack.encoded]),
        ["migrate", "failover"]: (EtcdMigration.kind, ["goal": MigrationGoal.failedOver.encoded]),
        ["migrate", "remove"]: (EtcdMigration.kind, ["cutover": ["source": MigrationSourceAfter.removed.encoded]]),
        ["rollout", "pause"]: (EtcdRollout.kind, ["paused": true]),
        ["rollout", "resume"]: (EtcdRollout.kind, ["paused": false]),
        ["rollout", "abort"]: (EtcdRollout.kind, ["aborted": true]),
        ["rollout", "revert"]: (EtcdRollout.kind, ["revert": true]),
    ]
    /// The commands that add an entry to a list of a rollout.
    private static let lists: [String: String] = ["approve": "approved", "skip": "skip"]

    /// Reads the words after `lodestone`; nil if they change nothing in the record with this name.
    package init?(_ words: [String], on name: String) {
        guard words.count > 1, !words.contains("--dry-run") else { return nil }
        func option(_ flag: String) -> String? { words.drop { $0 != flag }.dropFirst().first }
        switch words[0] {
        case "patch", "edit", "label", "annotate":
            guard let effect = Self.general(words, on: name, patch: option("-p")) else { return nil }
            self = effect
        case "scale" where [name, "ec/\(name)"].contains(words[1]):
            guard let size = option("--size").flatMap({ Int64($0) }) else { return nil }
            self = .patch(EtcdCluster.kind, ["spec": ["size": .integer(size)]])
        case "upgrade" where words[1] == name:
            guard let version = option("--to") else { return nil }
            self = .patch(EtcdCluster.kind, ["spec": ["version": .string(version)]])
        case "expose" where words.contains("--switch") && option("--name") == name:
            self = .patch(EtcdGateway.kind, ["spec": ["clusterRef": ["name": .string(words[1])]]])
        case "migrate", "rollout":
            guard words.count > 2, words[2] == name else { return nil }
            if let change = Self.fixed[Array(words.prefix(2))] {
                self = .patch(change.kind, ["spec": change.spec])
            } else if words[0] == "rollout", let list = Self.lists[words[1]] {
                self = .addition(list)
            } else {
                return nil
            }
        default: return nil
        }
    }

    /// Reads a command for any kind, which names its record as `KIND NAME` or `KIND/NAME`.
    private static func general(_ words: [String], on name: String, patch: String?) -> CommandEffect? {
        let operands: [String] = words[1].split(separator: "/").map(String.init) + words.dropFirst(2)
        // A message about a cluster also names its Secrets, one of which can have the same name.
        guard operands.count > 1, operands[1] == name, let kind = RegisteredKind.named(operands[0])?.kind,
            kind != Secret.kind
        else { return nil }
        if words[0] == "edit" { return .edit }
        if words[0] == "patch" { return patch.flatMap { try? Value(json: $0) }.map { .patch(kind, $0) } }
        var marks: Value = [:]
        for word in operands.dropFirst(2) where !word.hasPrefix("-") {
            if let sign = word.firstIndex(of: "=") {
                marks[String(word[..<sign])] = .string(String(word[sign...].dropFirst()))
            } else if word.hasSuffix("-") {
                marks[String(word.dropLast())] = .some(.null)
            }
        }
        guard marks != [:] else { return nil }
        return .patch(kind, ["metadata": [words[0] == "label" ? "labels" : "annotations": marks]])
    }

    /// What a person must also do in the manifest of an applied record; nil if an apply keeps the effect.
    func step(inManifestOf metadata: ObjectMeta) -> String? {
        switch self {
        case .edit: return "also change the manifest"
        case .addition(let list):
            guard ManifestFields(of: metadata).contains(["spec", list]) else { return nil }
            return "also add the entry to spec.\(list) in the manifest"
        case .patch(let kind, let patch):
            let registered: RegisteredKind? = RegisteredKind.all.first { $0.kind == kind }
            let change: ManifestChange? = registered.flatMap { ManifestChange(patch: patch, of: $0, metadata) }
            return change.map { "also \($0.step) in the manifest" }
        }
    }
}
