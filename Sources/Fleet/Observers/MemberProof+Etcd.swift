package import Etcd
package import Inspectors

extension MemberProof.Write {
    /// Sends a write that changes no key and no revision, through a client that names no user.
    ///
    /// etcd checks its quota before it proposes a request. It checks alarms, and only then permissions, when it applies the
    /// committed entry (`quotaKVServer.Txn`, `uberApplier.Apply`). So a denial proves the write too.
    package init(at client: EtcdClient, timeout: Duration) async {
        do throws(EtcdError) {
            try await client.proposeNothing(timeout: timeout)
            self = .taken
        } catch {
            switch error.code {
            case .permissionDenied, .unauthenticated, .authPrecondition: self = .taken
            case .noSpace: self = .noSpace
            case .corrupt: self = .corrupt
            default: self = .failed(error.description)
            }
        }
    }
}

extension MemberProof.Hash {
    package init(_ hash: KeyspaceHash) { self.init(Int64(hash.hash), compactRevision: hash.compactRevision) }
}
