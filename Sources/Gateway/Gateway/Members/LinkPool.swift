import HTTP2

/// The connections to one member for one identity and one sort of calls.
///
/// Streams have connections of their own, because etcd lets large answers starve the watches beside them (issue 15402).
final class LinkPool {
    let identity: Credentials.Identity
    /// The context of the connections; nil without TLS.
    let context: TLSContext?
    private(set) var links: [MemberLink] = []
    /// The earliest time for another connection after one has failed.
    var notBefore: Int64 = 0

    init(identity: Credentials.Identity, context: TLSContext?) { (self.identity, self.context) = (identity, context) }

    /// A connection that takes a call now; otherwise one is opened for later.
    func link(to member: Member) -> MemberLink? {
        for link in links where link.hasRoom { return link }
        guard member.loop.now >= notBefore, !links.contains(where: { !$0.isReady }) else { return nil }
        if let link = member.connect(for: self) { links.append(link) }
        return nil
    }

    func remove(_ link: MemberLink) { links.removeAll { $0 === link } }

    /// Lets each connection close after its last call.
    func retire() {
        for link in links { link.retire() }
    }
}
