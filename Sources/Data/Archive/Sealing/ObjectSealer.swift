import Crypto
import Model

/// Encrypts single stored objects with the current key; their compression stays.
///
/// The result has another name than its original, so both exist until the caller deletes the original.
package struct ObjectSealer: Sendable {
    /// An encrypted object that was read back.
    struct Sealed {
        let key: ObjectKey
        let keyID: String
        let size: Int64
        /// The SHA-256 of the stored bytes, in hexadecimal.
        let sha256: String
    }

    /// What the reading of a whole object has found.
    private struct Reading {
        let keyID: String?
        let size: Int64
        let sha256: String
        /// The SHA-256 of the decrypted bytes.
        let content: [UInt8]
    }

    private static let suffix: String = ".sealed"
    /// The part of a name that distinguishes two encryptions of one object.
    private static let second: String = ".2"

    private let keys: BackupKeyring?
    /// The keys of Secrets that the record has named before; their names can be those of other keys.
    private let former: [BackupKeyring]
    /// Whether the results say that an authenticated manifest describes them.
    var announcesManifest: Bool = false

    /// Creates a sealer; without keys, every object that needs one fails.
    package init(keys: BackupKeyring?, former: [BackupKeyring] = []) { (self.keys, self.former) = (keys, former) }

    static func isSealed(_ key: ObjectKey) -> Bool { key.components.last?.hasSuffix(suffix) ?? false }

    /// The name that an object gets: `a.zst` becomes `a.zst.sealed`, which becomes `a.2.zst.sealed`, and that the former.
    static func successor(of name: String) -> String {
        guard name.hasSuffix(suffix) else { return name + suffix }
        let form: String = name.hasSuffix(".zst" + suffix) ? ".zst" + suffix : suffix
        let stem: Substring = name.dropLast(form.count)
        return (stem.hasSuffix(second) ? String(stem.dropLast(second.count)) : stem + second) + form
    }

    static func successor(of key: ObjectKey) throws(ArchiveError) -> ObjectKey {
        try ObjectKey(key.directory + [successor(of: key.components.last ?? "")])
    }

    /// - Throws: `ArchiveError` with the code `locked` if the lock of an object or of its version has an `end`.
    static func requireUnlocked(_ key: ObjectKey, in storage: any BackupStorage, until end: Timestamp?)
        throws(ArchiveError)
    {
        guard let end else { return }
        throw ArchiveError(
            .locked, storage.address(of: key), "object lock protects it until \(end.wholeSeconds)",
            remedy: "seal it after the lock ends")
    }

    /// Whether an encrypted stream has another key than the current one; only its first bytes are read.
    ///
    /// The header's commitment decides, because two Secrets can have keys of the same name.
    func hasFormerKey(_ bytes: ByteStream, at address: String) async throws -> Bool {
        guard let current = try keys?.current() else { return false }
        // No key opens a stream without a header.
        guard let header = try await Self.header(of: bytes, address) else { return false }
        return header.keyID != current.id || !header.isOpened(by: current)
    }

    /// The key that opens an encrypted object; only its first bytes are read.
    ///
    /// - Throws: `ArchiveError` with the code `keyMissing` if no Secret has it, `contradiction` if it has no header.
    func key(of object: ObjectKey, in storage: any BackupStorage) async throws -> SealingKey {
        let subject: String = storage.address(of: object)
        guard let header = try await Self.header(of: storage.read(object), subject) else {
            throw ArchiveError(.contradiction, subject, "it does not begin like an encrypted object")
        }
        let all: [SealingKey] = ([keys].compactMap(\.self) + former).flatMap(\.all)
        guard let key = all.first(where: { $0.id == header.keyID && header.isOpened(by: $0) }) else {
            throw ArchiveError(.keyMissing, subject, "it needs the key \"\(header.keyID)\", which no Secret contains")
        }
        return key
    }

    private static func header(of bytes: ByteStream, _ subject: String) async throws -> SealedHeader? {
        var head: [UInt8] = []
        do {
            for try await piece in bytes {
                head += piece.prefix(SealedHeader.longest - head.count)
                if let header = try SealedHeader(head) { return header }
            }
        } catch let error as SealingError {
            // Otherwise the bytes are no encrypted stream.
            if case .laterFormat = error { throw ArchiveError(error, subject) }
        }
        return nil
    }

    /// How many bytes of an object contain its header; nil if it is no longer than that.
    static func headerLimit(of object: StoredObject) -> Int? {
        object.byteCount > SealedHeader.longest ? SealedHeader.longest : nil
    }

    /// Checks that an encrypted object can be read, and is complete and unchanged.
    func verify(_ key: ObjectKey, in storage: any BackupStorage) async throws { _ = try await read(key, in: storage) }

    /// Stores the successor of an object in a storage, and reads it back.
    ///
    /// An authentic successor that exists already stays. With the `sha256` that a manifest lists for the original, it
    /// must also have the same content.
    ///
    /// - Throws: `ArchiveError`, with the code `contradiction` if the original is damaged.
    @discardableResult
    func seal(
        _ key: ObjectKey, in source: any BackupStorage, to target: any BackupStorage, sha256: String? = nil
    ) async throws -> Sealed {
        let next: ObjectKey = try Self.successor(of: key)
        do {
            return try await write(key, in: source, as: next, in: target, sha256: sha256)
        } catch let error as ArchiveError where error.code == .exists {
            let found: Reading?
            do {
                found = try await read(next, in: target)
            } catch let error as ArchiveError where error.code == .contradiction {
                found = nil
            }
            if let found, sha256 == nil { return sealed(next, found) }
            let original: Reading = try await read(key, in: source, expecting: sha256)
            if let found, found.content == original.content,
                try await !hasFormerKey(target.read(next), at: target.address(of: next))
            {
                return sealed(next, found)
            }
            try await target.clear(next)
            return try await write(key, in: source, as: next, in: target, sha256: sha256)
        }
    }

    private func write(
        _ key: ObjectKey, in source: any BackupStorage, as next: ObjectKey, in target: any BackupStorage,
        sha256: String?
    ) async throws -> Sealed {
        guard let keys else {
            throw ArchiveError(.invalidKey, source.address(of: key), "the Secret with the keys cannot be read")
        }
        let form: StoredForm = StoredForm(key: try keys.current())
        let file: StagingFile = try await target.stage(next)
        defer { file.discard() }
        let writer: FormWriter = FormWriter(
            form, identity: next.description, announcesManifest: announcesManifest, into: file)
        let original: Reading = try await read(key, in: source, expecting: sha256, output: writer.write)
        _ = try writer.finish()
        _ = try await target.publish(file, as: next)
        let found: Reading = try await read(next, in: target)
        guard found.content == original.content else {
            throw ArchiveError(.storageUnavailable, target.address(of: next), "other bytes were read than were written")
        }
        return sealed(next, found)
    }

    private func sealed(_ key: ObjectKey, _ reading: Reading) -> Sealed {
        Sealed(key: key, keyID: reading.keyID ?? "", size: reading.size, sha256: reading.sha256)
    }

    /// Reads and decrypts an object; the bytes that `output` gets are verified only when this returns.
    private func read(
        _ key: ObjectKey, in storage: any BackupStorage, expecting sha256: String? = nil,
        output: @escaping (UnsafeRawBufferPointer) throws -> Void = { _ in }
    ) async throws -> Reading {
        // A wrong key fails at the header, before any output.
        var (keyring, others): (BackupKeyring?, ArraySlice<BackupKeyring>) = (keys, former[...])
        while true {
            do {
                return try await read(key, in: storage, with: keyring, expecting: sha256, output: output)
            } catch let error as ArchiveError where [.keyMissing, .wrongKey].contains(error.code) && !others.isEmpty {
                keyring = others.popFirst()
            }
        }
    }

    private func read(
        _ key: ObjectKey, in storage: any BackupStorage, with keys: BackupKeyring?, expecting sha256: String?,
        output: @escaping (UnsafeRawBufferPointer) throws -> Void
    ) async throws -> Reading {
        var expected: FormReader.Expectation = FormReader.Expectation(head: [], nil)
        (expected.isSealed, expected.compression) = (Self.isSealed(key), BackupCompression.none)
        (expected.identity, expected.sha256) = (key.description, sha256)
        var (stored, content, size): (SHA256, SHA256, Int64) = (SHA256(), SHA256(), 0)
        let reader: FormReader = try FormReader(expected, keys: keys, subject: storage.address(of: key)) { bytes in
            content.update(bytes)
            try output(bytes)
        }
        for try await piece in try await storage.read(key) {
            try Task.checkCancellation()
            stored.update(piece)
            size += Int64(piece.count)
            try piece.withUnsafeBytes { try reader.write($0) }
        }
        try reader.finish()
        return Reading(
            keyID: reader.keyID, size: size, sha256: Hex.encode(stored.finalize()), content: content.finalize())
    }
}
