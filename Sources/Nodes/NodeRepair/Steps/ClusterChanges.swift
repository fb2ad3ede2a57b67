import Diagnosis
import Etcd
import Inspectors
import Model
import NodeReading

/// Changes the members or the alarms of a serving cluster.
struct ClusterChanges {
    let group: ServingGroup
    /// The client URLs of the members that are asked.
    let urls: [String]
    /// The member of this node, which may be silent.
    let own: EtcdMember
    let survey: PeerSurvey
    let deadline: ContinuousClock.Instant

    /// Repeats a change at the serving members in turn; etcd refuses changes for some seconds after each other one.
    func make<Result>(_ action: String, _ body: (EtcdClient, [EtcdMember]) async throws -> Result)
        async throws -> Result
    {
        let end: ContinuousClock.Instant = min(deadline, .now + .seconds(90))
        var turn: Int = 0
        var denials: Int = 0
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
                        : "start \(silent.listed), or add --gone \(shell: silent.joined(separator: ","))"
                    throw NodeFailure("cannot \(action.inert); \(remedy.inert) (\(error))")
                }
            }
            turn += 1
            try await Task.sleep(for: .milliseconds(500))
        }
    }

    func remove(_ member: EtcdMember) async throws {
        try await make("remove \(member.label)") { client, list in
            if list.contains(where: { $0.id == member.id }) { try await client.memberRemove(member.id) }
        }
    }
}
