public import Model

extension BackupKeyring {
    /// Reads the keys from a Secret.
    ///
    /// - Throws: `ArchiveError` with the code `invalidKey` if an entry is not a valid key or `current` names a missing
    ///   key.
    public init(_ secret: Secret) throws(ArchiveError) {
        guard !secret.isMasked else {
            throw ArchiveError(
                .invalidKey, "Secret \"\(secret.metadata.name)\"", "it has masks instead of keys",
                remedy: "save it again as a user with the right \"reveal\" on secrets")
        }
        var entries: [String: [UInt8]] = [:]
        for name in secret.data.keys { entries[name] = secret.bytes(name) ?? [] }
        try self.init(entries: entries, source: "Secret \"\(secret.metadata.name)\"")
    }
}
