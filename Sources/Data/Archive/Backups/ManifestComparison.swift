import Crypto
import Etcd
import Model

/// Compares a manifest with the figures that were found.
struct ManifestComparison {
    private let manifest: BackupManifest
    private let subject: String

    init(_ manifest: BackupManifest, subject: String? = nil) {
        self.manifest = manifest
        self.subject = subject ?? manifest.id.description
    }

    /// Verifies the structure of a database, and compares its figures.
    func prove(_ database: DatabaseOutline) throws -> DatabaseSummary {
        let summary = try database.summary(tombstones: TombstoneRule(etcdVersion: manifest.etcdVersion))
        try compare(BackupManifest.Content(summary))
        return summary
    }

    /// Compares all figures of the database.
    func compare(_ found: BackupManifest.Content) throws(ArchiveError) {
        var found = found
        found.hashConfirmed = manifest.content.hashConfirmed
        let (wanted, actual) = (manifest.content.encoded, found.encoded)
        for field in BackupManifest.Content.fields {
            let (left, right) = (wanted[field.name] ?? .null, actual[field.name] ?? .null)
            try require(field.name, left.json, right.json)
        }
    }

    /// Compares the size and the digests of the plain file.
    func compareFile(size: Int, sha256: String, trailer: [UInt8]?) throws(ArchiveError) {
        try require("size", String(manifest.file.size), String(size))
        try require("SHA-256", manifest.file.sha256, sha256)
        if !manifest.file.trailer.isEmpty {
            try require("trailer", manifest.file.trailer, Hex.encode(trailer ?? []))
        }
        guard manifest.stored.isPlain else { return }
        // The object is the plain file, so its stored size and digest must match as well.
        try require("stored size", String(manifest.stored.size), String(size))
        try require("stored SHA-256", manifest.stored.sha256, sha256)
    }

    /// Compares the digests of the plain file with the manifest and with each other.
    func compare(_ plain: SnapshotDigest) throws(ArchiveError) {
        try compareFile(size: plain.byteCount, sha256: Hex.encode(plain.whole), trailer: plain.trailer)
        do throws(ArchiveError) {
            try plain.prove(subject)
        } catch {
            throw ArchiveError(.contradiction, subject, "the file is not a complete snapshot: \(error.detail)")
        }
    }

    /// Compares one figure.
    func require(_ what: String, _ wanted: String, _ found: String) throws(ArchiveError) {
        guard wanted == found else {
            throw ArchiveError(
                .contradiction, subject, "the manifest lists \(what) \(wanted), but the file has \(found)")
        }
    }
}
