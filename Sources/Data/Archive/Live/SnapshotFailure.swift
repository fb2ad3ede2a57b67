import Etcd

/// Why a snapshot could not be read in place of a call that would hold up a member.
public struct SnapshotFailure: Error, Sendable, CustomStringConvertible {
    public enum Kind: Sendable {
        /// Another attempt or another member may succeed.
        case unavailable
        /// The member sends no snapshots to this user.
        case refused
        /// The scratch directory cannot take the file.
        case noSpace
    }

    public let kind: Kind
    /// The client URL of the member.
    public let member: String
    /// The problem, as a clause without a full stop.
    public let detail: String

    /// The remedy, as a clause without a full stop.
    public var remedy: String {
        switch kind {
        case .unavailable: "the operation is retried"
        case .refused:
            "name a user with the role root in spec.auth.secretRef of the EtcdCluster, or raise its spec.holdLimit"
        case .noSpace: "free space for one database in the controller's data directory"
        }
    }

    public var description: String { "\(member): \(detail); \(remedy)." }
}

extension SnapshotFailure {
    init(_ kind: Kind, of member: String, _ purpose: String, _ cause: String) {
        self.init(
            kind: kind, member: member, detail: "its snapshot is needed \(purpose), but cannot be read (\(cause))")
    }

    /// Classifies the error of a transfer.
    init(_ error: any Error, of member: String, _ purpose: String) {
        switch error {
        case let error as EtcdError:
            let refusals: [EtcdError.Code] = [.permissionDenied, .unauthenticated, .wrongPassword, .unimplemented]
            self.init(refusals.contains(error.code) ? .refused : .unavailable, of: member, purpose, error.message)
        case let error as ArchiveError:
            self.init(error.code == .storageFull ? .noSpace : .unavailable, of: member, purpose, error.detail)
        default: self.init(.unavailable, of: member, purpose, "\(error)")
        }
    }
}
