import Etcd
import Model

/// Sends requests to members until a common deadline.
struct Probe: Sendable {
    let target: ClusterTarget
    let members: [DialledMember]
    /// The cluster whose member list contains the members; nil without a list.
    let clusterID: ClusterID?
    let deadline: ContinuousClock.Instant
    /// etcd itself gives up after 7 s; a small answer is not worth a longer wait.
    static let patience = Duration.seconds(5)

    var remaining: Duration { deadline - ContinuousClock.now }

    /// Sends a request to one member; a request that may take longer has a `limit` of its own.
    func one<Answer>(
        _ index: Int, limit: Duration = patience, _ question: (EtcdClient, Duration) async -> Evidence<Answer>
    ) async -> Evidence<Answer> {
        guard var client = members[index].client else {
            return .failed(
                EvidenceFailure(
                    .unreachable, "the client URL of \(members[index].name) is unknown because it has not started yet"))
        }
        let left = remaining
        guard left > .zero else {
            return .failed(
                EvidenceFailure(
                    .timeout, "the time limit of the inspection passed before \(members[index].name) was asked"))
        }
        if let clusterID, let id = members[index].id {
            client.member = MemberKey(clusterID: clusterID, memberID: id)
        }
        return await question(client, min(left, limit))
    }

    /// Sends a request to all members at once, or to those that `isWanted` selects.
    func everyone<Answer: Sendable>(
        where isWanted: (Int) -> Bool = { _ in true },
        _ question: @Sendable @escaping (EtcdClient, Duration) async -> Evidence<Answer>
    ) async -> [Evidence<Answer>] {
        await withTaskGroup(of: (Int, Evidence<Answer>).self) { group in
            for index in members.indices where isWanted(index) {
                group.addTask { (index, await one(index, question)) }
            }
            var answers = [Evidence<Answer>](repeating: .notAsked, count: members.count)
            for await (index, answer) in group {
                answers[index] = answer
            }
            return answers
        }
    }
}
