import Model

extension FindingCode {
    /// Clients keep keys in the v2 store, which no backup contains.
    static let v2KeysNotBackedUp: FindingCode = "V2KeysNotBackedUp"
}

/// Finds keys in the v2 store.
///
/// A snapshot is the database file, and the v2 store is only in the raft log and its snapshots.
struct V2StoreCheck: Check {
    let name: String = "v2store"
    let summary: String = "keys in the v2 store, which no backup contains"
    let isSteady: Bool = true

    func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        let asked: [CheckupMember] = evidence.observation.members.filter { member in
            // With this flag, the keys of the API v2 are in the database.
            member.mayHaveV2Store && (evidence.flags(of: member)?["experimental-enable-v2v3"] ?? "").isEmpty
        }
        if let problem = asked.lazy.compactMap({ $0.v2Store.answer.flatMap(Self.problem) }).first {
            let finding: Finding = Finding(
                .v2KeysNotBackedUp, .warning,
                "\(problem); no snapshot or backup contains the v2 store, and a restore loses it",
                remedy: Self.remedy(evidence.cluster))
            return CheckOpinion(problem, [finding])
        }
        // The health inspection reports members that do not answer, and all members hold the same keys.
        let failure: EvidenceFailure? = asked.lazy.compactMap(\.v2Store.failure).first
        if asked.count < evidence.observation.members.count || asked.contains(where: { $0.v2Store.answer != nil }),
            failure == nil
        {
            return CheckOpinion("the members serve no keys through the API v2")
        }
        let reason: String = "the v2 store could not be read" + (failure.map { ": \($0)" } ?? "")
        // Some client ports serve only gRPC, as those of k3s and RKE2 do.
        return failure?.failureClass == .other && evidence.cluster?.spec.provider != .local
            ? .notApplicable(reason) : .unknown(reason)
    }

    private static func problem(_ content: V2StoreContent) -> String? {
        switch content {
        case .noKeys: nil
        case .keys(let path): "the v2 store has keys, for example at \(path.inert)"
        case .protected: "the v2 store is in use: it has users of its own, who alone can list its keys"
        }
    }

    private static func remedy(_ cluster: EtcdCluster?) -> Remedy {
        let clients: Remedy =
            "Move the clients to the API v3, as the section etcd3 of Patroni does, and then delete the v2 keys."
        guard let metadata = cluster?.metadata else { return clients }
        let off: Value = ["spec": ["inspections": ["checkup": ["checks": ["v2store": ["enabled": false]]]]]]
        return "\(clients) The migration method V2ToV3 copies them. If the keys need "
            + "no backup, run \(metadata.patchCommand(off))."
    }
}
