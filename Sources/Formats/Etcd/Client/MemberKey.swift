public import Model
import Transport

/// A member of a cluster, by the IDs that the header of every answer contains.
public struct MemberKey: Sendable, Hashable {
    public let clusterID: ClusterID
    public let memberID: MemberID

    public init(clusterID: ClusterID, memberID: MemberID) {
        (self.clusterID, self.memberID) = (clusterID, memberID)
    }

    /// The member that sent an answer.
    init(_ header: ResponseHeader) {
        self.init(clusterID: header.clusterID, memberID: header.memberID)
    }

    /// Rejects an answer that another member of the same cluster sent.
    ///
    /// An answer of another cluster passes, because callers report it as such.
    func requireOwn(_ header: ResponseHeader, from url: String) throws(EtcdError) {
        guard header.clusterID == clusterID, header.memberID != memberID else { return }
        throw mistaken(for: header, at: url, wasSent: .yes)
    }

    /// The error for a URL at which another member answers.
    func mistaken(for other: ResponseHeader, at url: String, wasSent: Sent) -> EtcdError {
        EtcdError(
            .otherMember,
            "member \(other.memberID) answers instead of \(memberID); use a URL "
                + "that leads to one member alone", endpoint: url, wasSent: wasSent, isIdempotent: true)
    }
}
