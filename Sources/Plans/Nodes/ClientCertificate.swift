/// The certificate with which the controller connects to an Imported cluster, or one that a node offers for that.
package struct ClientCertificate: Sendable {
    private let subject: String
    /// The time since 1970.
    private let expiry: Duration
    /// Whether a new connection to the cluster has just worked with it.
    private let works: Bool

    package init(subject: String, expiry: Duration, works: Bool) {
        (self.subject, self.expiry, self.works) = (subject, expiry, works)
    }

    /// Whether the controller should use this certificate instead of its own.
    ///
    /// The subject can be a user of etcd with other rights, so it changes only if the stored certificate is useless.
    package func replaces(_ stored: ClientCertificate) -> Bool {
        works && (!stored.works || subject == stored.subject && expiry > stored.expiry)
    }
}
