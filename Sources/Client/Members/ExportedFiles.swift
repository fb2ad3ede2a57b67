import Crypto
import Model
import System

/// Announces the end of the files for a client: to the user now, and through the record to the report.
struct ExportedFiles {
    let export: CertificateExport

    init(_ export: CertificateExport) { self.export = export }

    /// Reads tls.crt in a directory; nil if it contains no certificate.
    init?(in directory: String) {
        guard let bytes = try? Files.read("\(directory)/tls.crt", limit: 1 << 20),
            let certificate = try? Certificate(pem: String(decoding: bytes, as: UTF8.self)),
            let path = File.resolved(directory)
        else { return nil }
        let name: [UInt8] = (try? Files.read("/proc/sys/kernel/hostname", limit: 256)) ?? []
        export = CertificateExport(
            machine: String(decoding: name.dropLast(), as: UTF8.self), directory: path,
            issued: Timestamp(secondsSinceEpoch: certificate.notBefore.components.seconds),
            expires: Timestamp(secondsSinceEpoch: certificate.notAfter.components.seconds))
    }

    var key: String {
        CertificateExport.keyPrefix + Hex.encode(SHA256.hash("\(export.machine):\(export.directory)")).prefix(12)
    }

    /// The annotations to set or to remove; nil if the record has no room for another directory.
    func changes(of noted: [String: CertificateExport], at now: Timestamp) -> [String: Value]? {
        guard noted[key] != export else { return [:] }
        let same: Int = noted.values.count { $0.expires == export.expires }
        guard
            noted[key] != nil || same < CertificateExport.limit && noted.count < 5 * CertificateExport.limit
                || noted.values.contains(where: { $0.isObsolete(at: now) })
        else { return nil }
        var changes: [String: Value] = noted.filter { $0.value.isObsolete(at: now) }.mapValues { _ in Value.null }
        changes[key] = Value.string(export.annotation)
        return changes
    }

    /// Prints the end and notes it in the record; the export also succeeds for a user who cannot change the record.
    func announce(for cluster: EtcdCluster, _ connection: Connection, in session: Session) async throws {
        let subject: String = "the certificate in \(export.directory.inert)"
        try session.console.note(
            export.expires > session.now()
                ? "\(subject) expires at \(export.expires); run this command again before then"
                : "\(subject) expired at \(export.expires); renew its Secret, and run this command again")
        let unnoted: String = "the report will not warn about these files"
        guard let changes = changes(of: CertificateExport.all(of: cluster), at: session.now()) else {
            return try session.console.note("\(unnoted), because the record lists too many other directories")
        }
        guard !changes.isEmpty else { return }
        let query: RecordQuery = RecordQuery(
            EtcdCluster.kind, namespace: connection.namespace, name: cluster.metadata.name)
        do {
            // Warnings about the spec do not concern this command.
            _ = try await connection.client.warning { _ in }.patch(
                ["metadata": ["annotations": changes.encoded]], query)
        } catch let error as APIError {
            try session.console.note("\(unnoted), because the command cannot change the record (\(error))")
        }
    }
}
