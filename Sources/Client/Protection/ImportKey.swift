import Archive
import Model

/// Decides how the key file and the controller come to have the same backup keys, without replacing one in either.
struct ImportKey: Sendable {
    private(set) var secret: Secret = Secret()
    let createsSecret: Bool
    let createsFile: Bool
    /// Whether the user may not read the controller's keys, so that no file can be written or compared.
    let isHidden: Bool

    /// Takes the controller's Secret and the entries of the file; each is nil if it does not exist.
    ///
    /// - Throws: `CommandFailure` if the file could not decrypt the backups; `ArchiveError`.
    init(_ metadata: ObjectMeta, stored: Secret?, saved: [String: String]?, in path: String, at now: Timestamp) throws {
        isHidden = stored?.isMasked ?? false
        createsSecret = stored == nil
        createsFile = saved == nil && stored?.isMasked != true
        (secret.metadata, secret.data) = (metadata, stored?.data ?? saved ?? [:])
        if stored == nil, saved == nil { try BackupKeyFile.addKey(nil, to: &secret, at: now) }
        guard let stored, !isHidden else { return }
        _ = try BackupKeyring(stored).current()
        guard let saved else { return }
        let lacking: [String] = stored.data.keys.filter {
            $0 != BackupKeyring.currentEntry && stored.bytes($0) != saved[$0].flatMap { Base64.decode($0) }
        }
        guard let key = lacking.min() else { return }
        throw CommandFailure(
            "\(path) lacks the key \"\(key)\" of Secret \"\(metadata.name)\", so it cannot decrypt the backups. Keep "
                + "it, and name a new file with --key-file; the command then saves the keys of the Secret there")
    }
}
