/// A client certificate that a command has written to files, which the controller cannot renew.
///
/// Each directory has its own annotation on the cluster, so that the export for one client does not hide that for another.
package struct CertificateExport: Equatable, Sendable {
    /// The beginning of the annotations' keys; the rest identifies the machine and the directory.
    package static let keyPrefix: String = "lodestone.dev/exported-"
    /// How long before and after its end a certificate is reported.
    private static let notice: Duration = .seconds(30 * 86_400)
    /// How many directories are noted for one certificate; a script may use a new one in every run.
    package static let limit: Int = 20

    package let machine: String
    /// An absolute path.
    package let directory: String
    package let issued: Timestamp
    package let expires: Timestamp

    package init(machine: String, directory: String, issued: Timestamp, expires: Timestamp) {
        (self.machine, self.directory, self.issued, self.expires) = (machine, directory, issued, expires)
    }

    private init?(annotation: String) {
        guard let value = try? Value(json: annotation), let machine = value["machine"]?.string,
            let directory = value["directory"]?.string, directory.hasPrefix("/"),
            let issued = Timestamp(value["issued"]?.string ?? ""),
            let expires = Timestamp(value["expires"]?.string ?? "")
        else { return nil }
        self.init(machine: machine, directory: directory, issued: issued, expires: expires)
    }

    /// The exports of a cluster, by the key of their annotation.
    package static func all(of cluster: EtcdCluster) -> [String: CertificateExport] {
        cluster.metadata.annotations.filter { $0.key.hasPrefix(keyPrefix) }
            .compactMapValues { CertificateExport(annotation: $0) }
    }

    package var annotation: String {
        let texts: [String: String] = [
            "machine": machine, "directory": directory, "issued": "\(issued)", "expires": "\(expires)",
        ]
        return texts.encoded.json
    }

    /// Whether the report warns about the files.
    ///
    /// It does so at most in the last quarter of the lifetime, when a renewed certificate exists.
    package func isDue(at now: Timestamp) -> Bool {
        expires - now < min(Self.notice, (expires - issued) / 4) && !isObsolete(at: now)
    }

    /// Whether etcd has rejected the files for so long that no client can depend on them.
    package func isObsolete(at now: Timestamp) -> Bool { now - expires > Self.notice }
}
