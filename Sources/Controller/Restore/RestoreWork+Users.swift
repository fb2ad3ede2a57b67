import Etcd
import Model
import Plans

extension RestoreWork {
    /// Rejects a backup whose users could not log in to the new cluster.
    ///
    /// Without TLS, a client certificate cannot identify a user.
    ///
    /// - Throws: `RestoreFailure` if the data requires authentication and no user has a password.
    func requireLogin(_ users: [StoredUser], of backup: String) throws(RestoreFailure) {
        guard cluster.spec.tls == nil, let problem = Self.loginProblem(users, of: backup) else { return }
        throw problem
    }

    static func loginProblem(_ users: [StoredUser], of backup: String) -> RestoreFailure? {
        guard !users.isEmpty, users.allSatisfy({ !$0.hasPassword }) else { return nil }
        let names = users.prefix(5).map(\.name).joined(separator: ", ") + (users.count > 5 ? ", ..." : "")
        return RestoreFailure(
            "UsersNeedCertificates",
            "\(backup) requires authentication, but none of its users (\(names)) has a password: they log in with client "
                + "certificates. Without TLS, no user could log in. Create the cluster again with spec.tls.automatic: true",
            .over)
    }
}
