package import Diagnosis
import Inspectors
package import Etcd
package import Model
package import NodeReading

/// Brings the member of this node into a serving cluster: as a learner first, so that the others keep their majority.
///
/// Each step reads the list of members, so a repeated command needs no memory of an interrupted one.
package struct MemberRejoin {
    package let group: ServingGroup
    package let preparation: NodePreparation
    package let starter: MemberStarter
    package let survey: PeerSurvey
    /// The members that must not lead while the new one gets its data.
    package let outvoted: [String]

    package init(
        group: ServingGroup, preparation: NodePreparation, starter: MemberStarter, survey: PeerSurvey,
        outvoted: [String]
    ) {
        self.group = group
        self.preparation = preparation
        self.starter = starter
        self.survey = survey
        self.outvoted = outvoted
    }

    private var own: EtcdMember { preparation.node.member }
    private var others: [PeerSighting] { group.sightings.filter { !$0.member.hasAddress(of: own) } }

    /// Returns the paths of the former data.
    package func run(removing former: [EtcdMember]) async throws -> [String] {
        if let url = group.sightings.first(where: { $0.isLeader && $0.member.hasAddress(of: own) })?.servingURL,
            let heir = others.first(where: { !outvoted.contains($0.member.name) })
        {
            // Otherwise the others elect a leader after the removal.
            try? await survey.client(at: url).moveLeader(to: heir.member.id)
        }
        for member in former {
            try await change("remove \(member.label)") { client, list in
                if list.contains(where: { $0.id == member.id }) { try await client.memberRemove(member.id) }
            }
            try starter.note("removed the member \(member.label.inert) (\(member.id))")
        }
        try await starter.stop()
        try preparation.write(at: starter.time)
        let members: [EtcdMember] = try await change("add a learner") { client, list in
            list.contains { $0.name.isEmpty && $0.hasAddress(of: own) }
                ? list : try await client.memberAdd(peerURLs: own.peerURLs, isLearner: true).members
        }
        try starter.configure(for: members)
        let kept: [String] = try setDataAside()
        try starter.note("starting \(own.name.inert) as a learner")
        try await starter.start()
        try await promote(members.first(where: own.hasAddress)?.id ?? 0)
        return kept
    }

    private func setDataAside() throws -> [String] {
        let data: HeldData = try HeldData(of: starter)
        try data.hold()
        return try data.release()
    }

    package func promote(_ id: MemberID) async throws {
        // etcd promotes a learner that has nine tenths of the log. It answers clients only when it has applied its own arrival.
        try await starter.wait(for: "the learner has caught up") {
            let client: EtcdClient = try survey.client(
                at: own.clientURLs.first { $0.hasPrefix("http") } ?? "", isAnonymous: true)
            defer { client.close() }
            do throws(EtcdError) {
                return try await client.status().header.memberID == id
            } catch {
                return error.isDenial
            }
        }
        try await change("promote the learner") { client, list in
            if list.contains(where: { $0.id == id && $0.isLearner }) { try await client.memberPromote(id) }
        }
        // The alarm of a corrupt member outlives its removal, and stops all writes.
        try await change("end the alarm of the former member") { client, list in
            for alarm in try await client.alarms()
            where alarm.kind == .corrupt && alarm.memberID != 0 && !list.contains(where: { $0.id == alarm.memberID }) {
                _ = try await client.deactivateAlarm(alarm)
            }
        }
    }

    /// Repeats a change at the serving members in turn; etcd refuses changes for some seconds after each other one.
    private func change<Result>(_ action: String, _ body: (EtcdClient, [EtcdMember]) async throws -> Result)
        async throws -> Result
    {
        let (urls, end): ([String], ContinuousClock.Instant) = (
            others.compactMap(\.servingURL), min(starter.deadline, .now + .seconds(90))
        )
        var (turn, denials): (Int, Int) = (0, 0)
        while true {
            let client: EtcdClient = try survey.client(at: urls[turn % urls.count])
            defer { client.close() }
            do {
                return try await body(client, try await client.memberList().members)
            } catch let error as EtcdError {
                // A follower does not pass the user on to the leader for every call.
                denials = error.isDenial ? denials + 1 : 0
                guard denials < urls.count else {
                    throw NodeFailure(
                        "cannot \(action.inert); name a user with the role root: --user NAME --password-file FILE (\(error))"
                    )
                }
                guard .now < end else {
                    let silent: [String] = group.members.filter {
                        !group.isServed(by: $0) && $0.name != own.name && !$0.hasAddress(of: own)
                    }.map(\.label)
                    let remedy: String =
                        silent.isEmpty
                        ? "run the command again"
                        : "start \(silent.listed), or add --gone \(silent.joined(separator: ","))"
                    throw NodeFailure("cannot \(action.inert); \(remedy.inert) (\(error))")
                }
            }
            turn += 1
            try await Task.sleep(for: .milliseconds(500))
        }
    }
}
