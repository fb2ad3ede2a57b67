import Model

/// The option that adds risks to `spec.acceptedRisks`.
struct RiskAcceptance: Sendable {
    var names: String?

    static let option: CommandOption<RiskAcceptance> = CommandOption(
        "accept", \.names, placeholder: "RISK,...",
        "Risks for which the cut-over does not wait, as the migration names them")

    var complaint: String? {
        guard let unknown = names.fieldNames.first(where: { MigrationRiskType(rawValue: $0) == nil }) else {
            return nil
        }
        let known: String = MigrationRiskType.allCases.map(\.rawValue).joined(separator: ", ")
        return "\"--accept\" does not know the risk \"\(unknown)\"; use \(known)"
    }

    func add(to spec: inout EtcdMigrationSpec) {
        for risk in names.fieldNames.compactMap(MigrationRiskType.init) { spec.accept(risk) }
    }
}

extension EtcdMigrationSpec {
    mutating func accept(_ risk: MigrationRiskType) {
        if !acceptedRisks.contains(risk) { acceptedRisks.append(risk) }
    }
}
