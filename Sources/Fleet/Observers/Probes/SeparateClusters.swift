import Etcd
import Model

/// Finds endpoints that have one cluster ID and still are separate clusters.
///
/// Members that were restored one by one with etcd's defaults all have the same IDs. One that was started with
/// `--force-new-cluster` keeps the cluster ID, and no longer lists the others.
enum SeparateClusters {
    /// What an endpoint shows after a linearizable read, so that it is not merely behind.
    struct View {
        var id: MemberID
        var members: [EtcdMember]
        var revision: Int64
    }

    /// Whether views of two endpoints in turn cannot come from one cluster.
    static func areSeparate(_ views: [View]) -> Bool {
        let steps: [(View, View)] = Array(zip(views, views.dropFirst()))
        // Each must be seen twice, because a member can join or leave between two views.
        let disowned: Int = steps.count { first, second in !first.members.contains { $0.id == second.id } }
        let setbacks: Int = steps.count { $0.id == $1.id && $1.revision < $0.revision }
        return disowned > 1 || setbacks > 1
            || steps.count > 1 && steps.allSatisfy { $0.id == $1.id && $0.members != $1.members }
    }

    /// The endpoints that are not one cluster with the first one; only those with a suspicious answer are asked again.
    static func endpoints(among answers: [MemberLists.Answer], timeout: Duration, _ client: (String) -> EtcdClient?)
        async -> [String]
    {
        guard let first = answers.first else { return [] }
        let deadline: ContinuousClock.Instant = .now + timeout
        var found: [String] = []
        for other in answers.dropFirst() where other.memberID == first.memberID || other.members != first.members {
            var views: [View] = []
            for url in [first, other, first, other, first].map(\.endpoint) {
                // An endpoint that does not serve takes no writes of its own.
                guard .now < deadline, let client = client(url),
                    let revision = try? await client.latestRevision(timeout: deadline - .now), .now < deadline,
                    let list = try? await client.memberList(linearizable: false, timeout: deadline - .now)
                else { break }
                views.append(View(id: list.header.memberID, members: list.members, revision: revision))
            }
            if areSeparate(views) { found.append(other.endpoint) }
        }
        return found
    }
}
