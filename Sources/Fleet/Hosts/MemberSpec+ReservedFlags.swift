extension MemberSpec {
    /// The reason why a flag is not allowed as an additional argument; nil if it is allowed.
    ///
    /// Leading dashes, and a value after `=`, are ignored: etcd would accept the flag in these forms too.
    public static func reservation(of flag: String) -> String? {
        let name = String(flag.drop { $0 == "-" }.prefix { $0 != "=" })
        if let reason = reserved[name] { return reason }
        return reservedPrefixes.first { name.hasPrefix($0.prefix) }?.reason
    }

    private static let place = "the controller sets the data directory"
    private static let addresses = "the controller sets the addresses of members"
    private static let membership = "the controller manages the member list"
    private static let security = "the record has the field spec.tls for it"
    private static let hosts = "Local clusters do not support host checks"
    private static let logs = "the controller reads the log of the member"
    private static let danger = "it can destroy the data of the cluster"
    private static let typed = "the record has the field spec.storage.quota for it"

    private static let reserved: [String: String] = [
        "name": membership, "data-dir": place, "advertise-client-urls": addresses,
        "force-new-cluster": danger, "strict-reconfig-check": danger,
        "wal-dir": "the record has the field spec.storage.walPath for it",
        "config-file": "it would replace all other arguments",
        "quota-backend-bytes": typed, "logger": logs, "log-outputs": logs, "log-output": logs,
        "enable-log-rotation": logs, "log-rotation-config-json": logs, "log-level": logs, "log-format": logs,
        "cert-file": security, "key-file": security, "client-cert-auth": security, "trusted-ca-file": security,
        "client-crl-file": security, "client-cert-file": security, "client-key-file": security, "ca-file": security,
        "auto-tls": security, "version": "it does not start a member", "help": "it does not start a member",
        "h": "it does not start a member", "host-whitelist": hosts,
    ]

    private static let reservedPrefixes: [(prefix: String, reason: String)] = [
        ("listen-", addresses), ("initial-", membership), ("discovery", membership), ("proxy", membership),
        ("peer-", security), ("unsafe-", danger), ("experimental-peer-skip-client-san", security),
        ("next-cluster-version", danger),
    ]
}
