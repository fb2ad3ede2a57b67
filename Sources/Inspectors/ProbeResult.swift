import Model

/// The result of probing one member: the first probe that failed, or how the last one went.
struct ProbeResult {
    /// Why the member does not serve, or how well it does.
    enum Outcome {
        case unreachable(EvidenceFailure)
        /// Another member answers at the only URL of this one.
        case misdirected(EvidenceFailure)
        case refused(EvidenceFailure)
        /// The member serves but rejects a Status.
        case servingWithoutStatus(EvidenceFailure)
        case silent(EvidenceFailure)
        case readFailed(EvidenceFailure)
        case withoutQuorum(EvidenceFailure)
        case slow(Duration, limit: Duration)
        case serving
        case notProbed
        case foreign(ClusterID)
    }

    let outcome: Outcome

    init(of member: MemberHealth, in observation: HealthObservation, thresholds: InspectionThresholds) {
        if observation.isForeign(member), let sample = member.status.answer?.answer {
            outcome = .foreign(sample.clusterID)
        } else if let failure = member.status.failure, failure.failureClass == .otherMember {
            outcome = .misdirected(failure)
        } else if case .failed(let failure) = member.connection {
            outcome = .unreachable(failure)
        } else if case .failed(let failure) = member.status {
            if failure.failureClass == .refused {
                outcome = member.isServing ? .servingWithoutStatus(failure) : .refused(failure)
            } else {
                outcome = .silent(failure)
            }
        } else if let failure = member.serializableRead.failure, failure.failureClass == .unreachable {
            // The member has ended between two probes, which says nothing about its database.
            outcome = .unreachable(failure)
        } else if case .failed(let failure) = member.serializableRead {
            outcome = failure.failureClass == .refused ? .refused(failure) : .readFailed(failure)
        } else if member.isLearner, case .answered = member.serializableRead {
            // A learner answers no linearizable reads; a read of its own store is its last probe.
            outcome = .serving
        } else {
            switch member.linearizableRead {
            case .failed(let failure):
                outcome = failure.failureClass == .refused ? .refused(failure) : .withoutQuorum(failure)
            case .answered(let duration):
                outcome = Self.isSlow(duration, thresholds) ? .slow(duration, limit: thresholds.slowProbe) : .serving
            case .notAsked: outcome = .notProbed
            }
        }
    }

    static func isSlow(_ read: Duration, _ thresholds: InspectionThresholds) -> Bool { read > thresholds.slowProbe }

    /// Whether a linearizable read succeeded; for a learner, a read of its own store.
    var serves: Bool {
        switch outcome {
        case .serving, .slow, .servingWithoutStatus: true
        default: false
        }
    }

    /// Whether the member accepted no connection.
    var isUnreachable: Bool {
        if case .unreachable = outcome { true } else { false }
    }

    /// Whether the member's state is unknown because its URL leads to another member.
    var isMisdirected: Bool {
        if case .misdirected = outcome { true } else { false }
    }

    /// Whether the member rejected the user or the certificate.
    var isRefused: Bool { refusal != nil }

    var refusal: EvidenceFailure? {
        if case .refused(let failure) = outcome { failure } else { nil }
    }

    /// Whether the member answered any request, so that the connection to it works.
    var answers: Bool {
        switch outcome {
        case .serving, .slow, .servingWithoutStatus, .withoutQuorum, .readFailed: true
        default: false
        }
    }

    /// The member's name and URL, as far as both are known.
    private static func subject(_ member: MemberHealth) -> String {
        member.name == member.endpoint || member.endpoint.isEmpty
            ? member.name : "\(member.name) at \(member.endpoint)"
    }

    func finding(for member: MemberHealth, severity: Severity, remedies: Remedies) -> Finding? {
        let name = member.name
        switch outcome {
        // All members of another cluster share one finding, which `IdentityJudge` makes.
        case .foreign: return nil
        case .serving:
            guard let errors = member.status.answer?.answer.errors, !errors.isEmpty else { return nil }
            return Finding(
                .memberComplains, .warning, members: [name],
                "\(name) reports errors: \(errors.joined(separator: "; "))",
                remedy: remedies.readLog(of: [name]))
        case .unreachable(let failure):
            return Finding(
                .memberUnreachable, severity, members: [name],
                "\(Self.subject(member)) cannot be reached: \(failure)",
                remedy: severity == .critical
                    ? remedies.start([name], hasQuorum: false) : remedies.startOrRepair([name]))
        case .misdirected(let failure):
            return Finding(
                .notObserved, .warning, members: [name], "\(Self.subject(member)) cannot be observed: \(failure)",
                remedy: remedies.removeLeftover(member) ?? remedies.reachEach([name]))
        case .refused(let failure):
            return Finding(
                .accessRefused, .critical, members: [name], "\(Self.subject(member)) denies access: \(failure)",
                remedy: remedies.correctAccess)
        case .servingWithoutStatus(let failure):
            return Finding(
                .accessRefused, .warning, members: [name],
                "\(Self.subject(member)) serves, but it rejects a Status request: \(failure); its alarms and its "
                    + "database size are unknown",
                remedy: remedies.correctAccess)
        case .silent(let failure) where failure.failureClass != .timeout:
            // The connection ended: the cause is a certificate, TLS or another program at this URL, not load.
            return Finding(
                .memberSilent, severity, members: [name],
                "\(Self.subject(member)) accepts connections, but requests fail: \(failure)",
                remedy: remedies.firstContact
                    ?? "Check the scheme of the URL (http or https) and the certificates, then the log of etcd on \(name)."
            )
        case .silent:
            return Finding(
                .memberSilent, severity, members: [name],
                "\(Self.subject(member)) accepts connections but does not answer in time",
                remedy: severity == .critical ? remedies.wake([name]) : remedies.wakeOrRepair([name]))
        case .readFailed(let failure) where [.timeout, .noLeader].contains(failure.failureClass):
            // Load, a defragmentation or a login without a quorum delays a read of a sound database too.
            return Finding(
                .memberReadFails, severity, members: [name],
                "\(name) shows its status, but has not answered a read of its own data: \(failure)",
                remedy: "\(remedies.readLog(of: [name])) \(remedies.checkDisk(of: [name]))")
        case .readFailed(let failure):
            // Without a quorum no member can be replaced, and this one may have the newest writes.
            let log: Remedy = remedies.readLog(of: [name])
            return Finding(
                .memberReadFails, severity, members: [name], "\(name) cannot read its own database: \(failure)",
                remedy: severity == .critical ? log : "\(log) If the database is damaged: \(remedies.replace([name]))")
        case .withoutQuorum(let failure):
            return Finding(
                .memberWithoutQuorum, severity, members: [name],
                "\(name) answers, but it cannot confirm a read with the other members: \(failure)",
                remedy: "Check that the members reach each other at their peer URLs: \(remedies.listMembers).")
        case .slow(let duration, let limit):
            return Finding(
                .slowProbe, .warning, members: [name],
                "\(name) is slow: it took \(duration.figure) for a linearizable read; the limit is \(limit.figure)",
                remedy: remedies.checkDisk(of: [name]))
        case .notProbed:
            return Finding(
                .notObserved, .warning, members: [name], "the probes of \(name) did not finish in time",
                remedy: "If this persists, increase the timeout of the health inspection.")
        }
    }

    func evidence(of member: MemberHealth, remedies: Remedies) -> MemberEvidence {
        var figures: [String: String] = [:]
        figures["connect"] = member.connection.answer?.figure
        figures["status"] = member.status.answer?.duration.figure
        figures["serializableRead"] = member.serializableRead.answer?.figure
        figures["linearizableRead"] = member.linearizableRead.answer?.figure
        if let sample = member.status.answer?.answer {
            figures["revision"] = String(sample.revision)
            figures["raftTerm"] = String(sample.raftTerm)
        }
        let verdict: Verdict =
            switch outcome {
            case .serving: .healthy
            case .slow, .servingWithoutStatus, .readFailed, .withoutQuorum: .degraded
            case .unreachable, .silent: .unreachable
            case .misdirected, .refused, .notProbed, .foreign: .unknown
            }
        var message = finding(for: member, severity: .warning, remedies: remedies)?.message ?? "serves"
        if case .foreign(let id) = outcome { message = "belongs to cluster \(id)" }
        return MemberEvidence(
            member: member.name, id: member.id, endpoint: member.endpoint, verdict: verdict, figures: figures,
            message: message)
    }
}
