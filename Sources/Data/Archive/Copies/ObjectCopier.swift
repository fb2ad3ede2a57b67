import Crypto

/// Copies single objects between storages, piece by piece, and reads them back.
struct ObjectCopier: Sendable {
    let source: any BackupStorage
    let target: any BackupStorage

    /// Gives the target the object of the source; `sha256` is what its manifest lists, in hexadecimal.
    ///
    /// An equal object stays, so an interrupted copy continues also without the right to delete. Another one is
    /// replaced only with `replaces`, and only if the original has the listed digest.
    ///
    /// - Throws: `ArchiveError`; the codes `notFound` and `contradiction` always concern the original.
    func copy(_ key: ObjectKey, sha256: String? = nil, replaces: Bool = true) async throws {
        do {
            try await write(key, sha256)
        } catch let error as ArchiveError where error.code == .exists {
            let found: String = try await readBack(key)
            guard replaces, found != sha256, try await readOriginal(key, sha256) != found else { return }
            try await target.clear(key)
            try await write(key, sha256)
        }
    }

    private func write(_ key: ObjectKey, _ sha256: String?) async throws {
        let file: StagingFile = try await target.stage(key)
        defer { file.discard() }
        let sent: String = try await readOriginal(key, sha256, into: file)
        _ = try await target.publish(file, as: key)
        guard try await readBack(key) != sent else { return }
        // If the object stays, the next attempt finds the difference again.
        try? await target.clear(key)
        throw unreliable(key, "other bytes were read than were written")
    }

    private func readOriginal(_ key: ObjectKey, _ sha256: String?, into file: StagingFile? = nil) async throws -> String
    {
        try await Self.digest(of: key, in: source, expecting: sha256) { try file?.append($0) }
    }

    private func readBack(_ key: ObjectKey) async throws -> String {
        do {
            return try await Self.digest(of: key, in: target)
        } catch let error as ArchiveError where error.code == .notFound {
            throw unreliable(key, "it is missing after it was written")
        }
    }

    private func unreliable(_ key: ObjectKey, _ detail: String) -> ArchiveError {
        ArchiveError(.storageUnavailable, target.address(of: key), detail, remedy: "check the disks of this storage")
    }

    /// Reads an object, and returns its SHA-256 in hexadecimal.
    ///
    /// - Throws: `ArchiveError`, with the code `contradiction` if another digest is expected.
    @discardableResult
    static func digest(
        of key: ObjectKey, in storage: any BackupStorage, expecting sha256: String? = nil,
        output: ([UInt8]) throws -> Void = { _ in }
    ) async throws -> String {
        var digest: SHA256 = SHA256()
        for try await piece in try await storage.read(key) {
            try Task.checkCancellation()
            digest.update(piece)
            try output(piece)
        }
        let found: String = Hex.encode(digest.finalize())
        guard let sha256, found != sha256 else { return found }
        throw ArchiveError(
            .contradiction, storage.address(of: key), "it is damaged: its SHA-256 differs from that in the manifest")
    }
}
