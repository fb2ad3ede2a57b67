package import Model

extension EtcdCluster {
    /// The Secret with everything that a client needs.
    package var clientSecret: String { "\(metadata.name)-client" }
    /// The Secret with the authority and the certificates of the members.
    package var authoritySecret: String { "\(metadata.name)-authority" }
    /// The Secret that contains which users and passwords were applied.
    package var usersSecret: String { "\(metadata.name)-users" }

    /// The Secret with the certificate of a user without a password.
    package func clientSecret(of user: String) -> String { user.isEmpty ? clientSecret : "\(clientSecret)-\(user)" }
}
