/// How connections to the members of a cluster are encrypted.
public struct ClusterTLS: Structure {
    /// Whether Lodestone makes and renews all certificates of the cluster; Local only.
    public var automatic = false
    /// A Secret with `ca.crt` and, where members require a client certificate, `tls.crt` and `tls.key`.
    ///
    /// The members of a Local cluster use the certificate themselves.
    public var secretRef: LocalReference?
    /// The host name in the members' certificates, if it differs from the host in their URLs; Imported only.
    public var serverName: String?
    /// Whether any server certificate is accepted; for tests only, Imported only.
    public var insecureSkipVerify = false

    public init() {}

    public static let fields: [Field<ClusterTLS>] = [
        Field(
            "automatic", \.automatic,
            "Whether Lodestone creates and renews an authority and all certificates of the cluster. Local only. "
                + "Certificates are renewed in the last third of their year. A new authority is trusted for 30 days "
                + "before it signs anything, so clients that read their Secret again never fail.",
            .protects(safe: true, ifLocal: true, unless: "secretRef")),
        Field(
            "secretRef", \.secretRef,
            "A Secret with ca.crt and, for client certificates, tls.crt and tls.key. The members of a Local cluster "
                + "use this certificate themselves.", .protects(unless: "automatic")),
        Field(
            "serverName", \.serverName,
            "The host name in the members' certificates, if it differs from the host in their URLs. Imported only."),
        Field(
            "insecureSkipVerify", \.insecureSkipVerify,
            "Whether any server certificate is accepted; for tests only. Imported only."),
    ]
}

/// The certificates of a Local cluster, as the controller last issued or read them.
public struct ClusterTLSStatus: Structure {
    /// Whether the cluster has TLS without `spec.tls`, because members run on other machines than the controller's.
    public var required = false
    public var clientSecret = ""
    /// The fingerprint of the authorities that members and clients trust; it changes while the authority is replaced.
    public var trust = ""
    public var authorityExpires: Timestamp?
    /// When the first certificate of a member or client expires.
    public var expires: Timestamp?
    public var reason: String = ""
    public var memberWithoutCertificate: String?
    /// What prevents the renewal; empty if nothing does.
    public var message = ""

    public init() {}

    public static let fields: [Field<ClusterTLSStatus>] = [
        Field(
            "required", \.required,
            "Whether the cluster has TLS without spec.tls, because members run on other machines than the controller's."
        ),
        Field("clientSecret", \.clientSecret, "The Secret with the certificates and addresses that clients need."),
        Field("trust", \.trust, "The fingerprint of the authorities that members and clients trust."),
        Field("authorityExpires", \.authorityExpires, "When the authority expires."),
        Field("expires", \.expires, "When the first certificate of a member or client expires."),
        Field("reason", \.reason, "Why certificates could not be issued or stored, in one word for programs."),
        Field(
            "memberWithoutCertificate", \.memberWithoutCertificate,
            "The new member that gets its certificate only after the change of TLS has ended."),
        Field("message", \.message, "The problem that prevents the renewal."),
    ]
}
