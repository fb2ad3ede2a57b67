import Model

/// How a cluster changes between connections with and without TLS.
///
/// All members first accept both ways. Then clients and members connect to each of them in the new way, and at last the
/// members reject the old one.
extension ClusterSituation {
    /// Which connections all members accept next, and which authorities they trust.
    var encryption: (tls: MemberTLS, trust: String) {
        let stage = nextStage
        guard stage != .off else { return (.off, "") }
        guard let trust = status.tls?.trust, !trust.isEmpty else {
            // Without certificates nothing changes; the status shows the reason.
            return (planned.first?.settings?.tls ?? .off, planned.first?.settings?.trust ?? "")
        }
        return (stage, trust)
    }

    /// Whether a member should accept both ways, and its etcd accepts only TLS since its start.
    func isOneWay(_ member: MemberStatus) -> Bool {
        member.settings?.tls == .optional && voters.contains { $0.name == member.name && $0.acceptsOnlyTLS }
    }

    private var nextStage: MemberTLS {
        let (start, end): (MemberTLS, MemberTLS) = spec.tls != nil ? (.off, .required) : (.required, .off)
        let stages = Set(planned.compactMap { $0.settings?.tls })
        if stages == [end] { return end }
        guard !stages.contains(start), planned.allSatisfy({ $0.isMoved(toTLS: spec.tls != nil) }) else {
            return .optional
        }
        // Once a member rejects the old way, the others follow.
        return stages.contains(end) || oldClients == .gone ? end : .optional
    }
}

/// The steps of a change of `spec.tls` beside the restarts of ``RolloutPlan``.
struct EncryptionPlan {
    typealias Decision = ClusterPlan.Decision

    /// How often a member is started until it accepts both ways.
    static let oneWayStarts: Int64 = 10

    let situation: ClusterSituation

    /// Takes back a new peer URL that the record does not have, while the member still listens at both.
    ///
    /// The answer to its change was lost, and `spec.tls` was turned back before the change could be repeated.
    var correction: Decision? {
        let member: MemberStatus? = situation.planned.first { member in
            member.isMoved(toTLS: situation.spec.tls != nil)
                && situation.voters.contains { $0.id == member.knownID && $0.peerURLs == [member.otherPeerURL] }
        }
        return member.map(move)
    }

    private func move(_ member: MemberStatus) -> Decision {
        guard situation.allServe else {
            return .wait(reason: "MembersMissing", "\(member.name) gets its new address when all members serve")
        }
        let way: String = situation.spec.tls != nil ? "with" : "without"
        return .act(
            ClusterAction(
                .changePeerURL, member.name, id: member.id, for: .certificates,
                because: "the members connect to \(member.name) \(way) TLS"))
    }

    /// Lets the members trust new authorities before another one is planned, whose certificate may need them.
    func preparation(for change: Decision?) -> Decision? {
        // Neither of two members can be stopped without the quorum.
        guard case .extend? = change, situation.allServe, situation.planned.count != 2,
            !situation.planned.contains(where: { $0.formerSettings != nil }),
            let trust = situation.status.tls?.trust, !trust.isEmpty, situation.status.rollout?.failedTrust != trust
        else { return nil }
        let pending: [MemberStatus] = situation.planned.filter { $0.usesTLS && $0.settings?.trust != trust }
        guard let name = situation.leaderLast(pending.map(\.name)).first,
            var settings = pending.first(where: { $0.name == name })?.settings
        else { return nil }
        settings.trust = trust
        return .configure(name, settings, for: .certificates)
    }

    /// Moves the connections of members and clients to the new way, and waits for clients that still use the old one.
    var next: Decision? {
        let isEncrypted = situation.spec.tls != nil
        let status = situation.status.tls
        if isEncrypted, status?.trust.isEmpty ?? true || status?.message.isEmpty == false {
            return .hold(reason: "CertificatesMissing", status?.message ?? "the certificates are being created")
        }
        guard situation.planned.contains(where: { $0.settings?.tls == .optional }) else { return nil }
        if let member = situation.planned.first(where: { !$0.isMoved(toTLS: isEncrypted) }) { return move(member) }
        let way = isEncrypted ? "without TLS" : "with TLS"
        let remedy =
            "Members accept both until no such client is left for a minute. To disconnect these clients now, set the "
            + "annotation \(EtcdCluster.dropOldClients) to true"
        switch situation.oldClients {
        case .gone: return nil
        case .quiet:
            return .wait(reason: "WaitingForClients", "checking for a minute that no client connects \(way) any more")
        case .connected(let counts):
            let text = counts.sorted { $0.key < $1.key }.map { "\($0.value) to \($0.key)" }.joined(separator: ", ")
            return .hold(reason: "WaitingForClients", "connections \(way): \(text). \(remedy)")
        case .unknown(let problem):
            return .hold(
                reason: "WaitingForClients", "it is unknown whether clients still connect \(way): \(problem). \(remedy)"
            )
        }
    }
}
