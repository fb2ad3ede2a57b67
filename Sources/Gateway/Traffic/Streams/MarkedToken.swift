/// A token of etcd as clients of the gateway hold it: `TOKEN~CLUSTER~USER~PROOF`.
///
/// A simple token ends in a raft index, and a member waits until it has reached that index. So the token of a former
/// cluster would hang at a new one (etcd#11377). The mark names the cluster that issued the token. It also names the
/// user, so that every instance can apply that user's limits. The proof shows that an instance wrote both.
package struct MarkedToken: Equatable {
    /// A simple token that no member knows and none waits for.
    package static let invalid: [UInt8] = [UInt8]("expired.0".utf8)

    private static let separator: UInt8 = UInt8(ascii: "~")
    private static let bearer: [UInt8] = [UInt8]("Bearer ".utf8)

    /// The word `Bearer` with its space, if the client sent it.
    package var scheme: [UInt8] = []
    /// The token as etcd issued it.
    package var issued: [UInt8]
    /// The epoch of the cluster; empty if the token has no mark.
    package var cluster: [UInt8] = []
    /// The name of the user in hexadecimal.
    package var user: [UInt8] = []
    /// The authentication code of `claim`.
    package var proof: [UInt8] = []

    /// Creates a token without proof.
    package init(issued: [UInt8], cluster: [UInt8], user: [UInt8]) {
        (self.issued, self.cluster, self.user) = (issued, cluster, user)
    }

    /// Reads the value of a request's header; any other text counts as a token without a mark.
    package init(_ text: [UInt8]) {
        if text.starts(with: Self.bearer) { scheme = Self.bearer }
        let rest = text.dropFirst(scheme.count)
        let parts = rest.split(separator: Self.separator, maxSplits: 4, omittingEmptySubsequences: false)
        guard parts.count == 4, !parts[1].isEmpty else {
            issued = [UInt8](rest)
            return
        }
        (issued, cluster, user, proof) = ([UInt8](parts[0]), [UInt8](parts[1]), [UInt8](parts[2]), [UInt8](parts[3]))
    }

    /// The bytes that the proof covers.
    package var claim: [UInt8] { [UInt8]([issued, cluster, user].joined(separator: [Self.separator])) }

    /// The token for the client.
    package var text: [UInt8] { claim + [Self.separator] + proof }

    /// The value for a member; `isOwn` says that the member's cluster issued the token through this gateway.
    ///
    /// Another simple token is replaced, not rejected here. Each method then fails in etcd's own way, at which clientv3
    /// logs in again, and a cluster without authentication ignores it. A JWT never hangs, so the member judges it.
    package func forMember(isOwn: Bool) -> [UInt8] {
        let isSimple = issued.count { $0 == UInt8(ascii: ".") } == 1
        return scheme + (isOwn || !isSimple ? issued : Self.invalid)
    }
}
