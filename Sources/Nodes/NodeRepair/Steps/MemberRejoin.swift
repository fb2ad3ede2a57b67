package import Diagnosis
import Inspectors
package import Etcd
package import Model
package import NodeReading

/// Brings the member of this node into a serving cluster: as a learner first, so that the others keep their majority.
///
/// Each step reads the list of members, so a repeated command needs no memory of an interrupted one.
package struct MemberRejoin {
    /// The member of this node, with its former ID.
    let own: EtcdMember
    package let group: ServingGroup
    package let preparation: NodePreparation
    package let starter: MemberStarter
    package let survey: PeerSurvey
    /// The members that must not lead while the new one gets its data.
    package let outvoted: [String]

    package init(
        own: EtcdMember, group: ServingGroup, preparation: NodePreparation, starter: MemberStarter, survey: PeerSurvey,
        outvoted: [String]
    ) {
        self.own = own
        self.group = group
        self.preparation = preparation
        self.starter = starter
        self.survey = survey
        self.outvoted = outvoted
    }

    private var others: [PeerSighting] { group.sightings.filter { !$0.member.matches(own) } }

    private var changes: ClusterChanges {
        ClusterChanges(
            group: group, urls: others.compactMap(\.servingURL), own: own, survey: survey, deadline: starter.deadline)
    }

    /// Returns the paths of the former data.
    package func run(removing former: [EtcdMember]) async throws -> [String] {
        if let url = group.sightings.first(where: { $0.isLeader && $0.member.matches(own) })?.servingURL,
            let heir = others.first(where: { !outvoted.contains($0.member.name) })
        {
            // Otherwise the others elect a leader after the removal.
            try? await survey.client(at: url).moveLeader(to: heir.member.id)
        }
        for member in former {
            try await changes.remove(member)
            try starter.note("removed the member \(member.label.inert) (\(member.id))")
        }
        try await starter.stop()
        try preparation.write(at: starter.time)
        let members: [EtcdMember] = try await changes.make("add a learner") { client, list in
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

    private func answers(at url: String, as id: MemberID) async -> Bool {
        guard let client = try? survey.client(at: url, isAnonymous: true) else { return false }
        defer { client.close() }
        do throws(EtcdError) {
            return try await client.status().header.memberID == id
        } catch {
            return error.isDenial
        }
    }

    package func promote(_ id: MemberID) async throws {
        // etcd promotes a learner that has nine tenths of the log. It answers clients only when it has applied its own arrival.
        try await starter.wait(for: "the learner has caught up") {
            for url in survey.clientURLs(of: own) where await answers(at: url, as: id) { return true }
            return false
        }
        try await changes.make("promote the learner") { client, list in
            if list.contains(where: { $0.id == id && $0.isLearner }) { try await client.memberPromote(id) }
        }
        // The alarm of a corrupt member outlives its removal, and stops all writes.
        try await changes.make("end the alarm of the former member") { client, list in
            for alarm in try await client.alarms()
            where alarm.kind == .corrupt && alarm.memberID != 0 && !list.contains(where: { $0.id == alarm.memberID }) {
                _ = try await client.deactivateAlarm(alarm)
            }
        }
    }
}
