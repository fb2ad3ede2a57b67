/// The right of one node to keep its own part of an Imported cluster's records current.
///
/// It is the user and the groups of an AccessToken, which cannot change. Such a token opens only the paths below `path`.
package struct NodeRight: Sendable, Equatable {
    /// Which controllers run the node's etcd for trial restores.
    package enum Programs: String, Sendable, CaseIterable {
        case never = "lodestone:programs:never"
        case onSameMachine = "lodestone:programs:same-machine"
        case anywhere = "lodestone:programs:anywhere"
    }

    package static let path: String = "/node-links"
    private static let userPrefix: String = "lodestone:node:"
    private static let recordPrefix: String = "lodestone:record:"
    private static let invited: String = "lodestone:invited"

    package let namespace: String
    package let cluster: String
    /// The uid of the record, so that the right does not pass to a later one with the same name.
    package let uid: String
    package let node: String
    package var programs: Programs = .never
    /// Whether the token can only be exchanged for a lasting one.
    package var isInvitation: Bool = false

    package init(of node: String, in record: ObjectMeta) {
        (namespace, cluster, uid, self.node) = (record.namespace, record.name, record.uid, node)
    }

    /// Reads the right of a user; nil for one that is no node.
    package init?(user: String, groups: [String]) {
        guard user.hasPrefix(Self.userPrefix) else { return nil }
        let names: [String] = user.dropFirst(Self.userPrefix.count).split(separator: ":", maxSplits: 2).map(String.init)
        guard names.count == 3 else { return nil }
        (namespace, cluster, node) = (names[0], names[1], names[2])
        uid = String(groups.first { $0.hasPrefix(Self.recordPrefix) }?.dropFirst(Self.recordPrefix.count) ?? "")
        programs = Programs.allCases.first { groups.contains($0.rawValue) } ?? .never
        isInvitation = groups.contains(Self.invited)
    }

    package var user: String { "\(Self.userPrefix)\(namespace):\(cluster):\(node)" }

    /// The record of a token with this right, which never expires.
    package func token(digest: String) -> AccessToken {
        let words: [Substring] = "\(cluster)-\(node)".lowercased().prefix(44).split {
            !$0.isASCII || !($0.isLetter || $0.isNumber)
        }
        let name: String = "\(isInvitation ? "invitation" : "node")-\(words.joined(separator: "-"))-\(digest.prefix(6))"
        var token: AccessToken = AccessToken()
        token.metadata = ObjectMeta(name: name, namespace: "")
        (token.spec.user, token.spec.digest) = (user, digest)
        token.spec.groups = [Self.recordPrefix + uid, programs.rawValue] + (isInvitation ? [Self.invited] : [])
        return token
    }
}
