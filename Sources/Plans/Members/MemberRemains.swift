package import Model

/// What is left of a member whose cluster has no quorum.
package struct MemberRemains: Equatable, Sendable {
    package var name: String
    /// Whether it is one of `spec.learners`, so that it counts for no quorum.
    package var isLearner: Bool = false
    /// Whether its home contains a write-ahead log and a database.
    package var isInPlace: Bool = false
    /// Whether a process uses its home.
    package var isRunning: Bool = false
    /// When its newest data was moved to quarantine; nil if it was not.
    package var quarantineTime: Timestamp?
    /// Why its process does not run; nil if it runs or was stopped.
    package var trouble: MemberTrouble?
    package var message: String = ""
    /// When its database was last written.
    package var lastWrite: Timestamp?
    /// Its host, if it does not answer; the member may have its data there.
    package var silentHost: String?

    package init(name: String, isInPlace: Bool = false, trouble: MemberTrouble? = nil) {
        (self.name, self.isInPlace, self.trouble) = (name, isInPlace, trouble)
    }

    /// Whether there is any data of the member.
    package var hasData: Bool { isInPlace || lastWrite != nil }

    /// Whether the member can serve again with the data in its home.
    package var canReturn: Bool {
        if silentHost != nil { return true }
        guard isInPlace else { return false }
        return switch trouble {
        case .dataLost, .dataDamaged, .removed: false
        case .crashing(let times): times < MemberLimits.crashes
        default: true
        }
    }

    /// Rejects a recovery if a member was retired without the knowledge of the record, and its successor may run on a
    /// host that does not answer.
    ///
    /// - Throws: `ChangeRefusal` with the hosts.
    package static func requireNoSuccessor(of members: [MemberRemains], on silent: [String]) throws(ChangeRefusal) {
        let retired = members.filter { $0.quarantineTime != nil && !$0.isLearner }.map(\.name)
        guard !retired.isEmpty, let first = silent.first else { return }
        throw ChangeRefusal(
            reason: "MachinesSilent",
            description: "the data of \(retired.joined(separator: ", ")) is in quarantine, so newer members may run on "
                + "machines that do not answer: \(silent.joined(separator: ", ")). If \(first) never returns, run "
                + "`lodestone host remove \(shell: first)`, and then recover the cluster")
    }

    /// Rejects a recovery while enough members can serve again, which loses nothing.
    ///
    /// - Throws: `ChangeRefusal` with the figures and the reasons why these members do not run.
    package static func requireLostQuorum(
        _ members: [MemberRemains], of cluster: ObjectMeta
    ) throws(ChangeRefusal) {
        let members = members.filter { !$0.isLearner }
        let hopeful = members.filter(\.canReturn)
        let quorum = members.count / 2 + 1
        guard hopeful.count >= quorum else { return }
        let reasons = hopeful.compactMap { member in
            let silence = member.silentHost.map { name in
                "its machine \(name) does not answer. If it never returns, run `lodestone host remove \(shell: name)`, and "
                    + "then recover the cluster."
            }
            return silence.map { "\(member.name): \($0)" }
                ?? (member.message.isEmpty ? nil : "\(member.name): \(member.message)")
        }
        throw ChangeRefusal(
            reason: "QuorumCanReturn",
            description: "\(hopeful.count) of \(members.count) members have their data"
                + (hopeful.contains { $0.silentHost != nil } ? ", or may have it " : " ")
                + "(\(hopeful.map(\.name).joined(separator: ", "))), and \(quorum) are enough to serve again without any "
                + "loss. Run \(cluster.command("describe ec \(cluster.name)")) to see why they do not serve"
                + (reasons.isEmpty ? "" : ". \(reasons.joined(separator: " "))"))
    }
}
