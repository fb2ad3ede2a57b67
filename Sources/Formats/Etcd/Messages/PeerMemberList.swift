import Model

/// The page `/members` of a peer port, which answers without a quorum and without a user.
package enum PeerMemberList {
    /// The members on the page; nil if the text is another one.
    package static func members(in text: String) -> [EtcdMember]? {
        // An ID has more bits than a number of `Value`.
        let ids: [UInt64] = text.ranges(of: #"{"id":"#).compactMap {
            UInt64(text[$0.upperBound...].prefix(while: \.isNumber))
        }
        guard let documents = try? Value(json: Array(text.utf8)).array, documents.count == ids.count else { return nil }
        return zip(ids, documents).map { id, document in
            var member: EtcdMember = EtcdMember(id: MemberID(id), document: document)
            member.peerURLs.sort()
            return member
        }
    }
}
