import Crypto
import Glibc
import Model
import Transport

extension S3Storage {
    /// Uploads a staging file, in one request or in parts, and checks the stored object.
    ///
    /// If the upload in parts is interrupted, the same file can be published again. Then only the missing parts are
    /// sent.
    ///
    /// - Throws: `ArchiveError`.
    public func publish(_ file: StagingFile, as key: ObjectKey) async throws -> StoredObject {
        try await translatingFailures(of: subject(key)) {
            let source = try StagedBytes(path: file.path, byteCount: file.byteCount)
            if source.byteCount <= options.partByteCount {
                try await sendWhole(try source.read(0..<source.byteCount), as: key)
            } else {
                try await PartedUpload(storage: self, source: source, key: key).run()
            }
            replaceable.remove(key)
            // The file is discarded last: without a journal, an existing staging file has no upload.
            file.discard()
            return StoredObject(key: key, byteCount: source.byteCount, modified: .now)
        }
    }

    /// Uploads an object that fits one request without a staging file, and checks it.
    ///
    /// - Throws: `ArchiveError`.
    public func store(_ bytes: [UInt8], as key: ObjectKey) async throws {
        guard bytes.count <= options.partByteCount else { return try await storeStaged(bytes, as: key) }
        let isPlain: Bool = LogSegmentName(key: key) != nil && !replaceable.contains(key) && !lacksConditions.isSet
        let care: WriteTrust.Care = isPlain ? trust.next() : .full
        if care != .none { try await requireFree(key) }
        try await translatingFailures(of: subject(key)) { try await sendWhole(bytes, as: key, care: care) }
        replaceable.remove(key)
    }

    private func sendWhole(_ bytes: [UInt8], as key: ObjectKey, care: WriteTrust.Care = .full) async throws {
        let token = Self.newToken()
        var request = S3Request("PUT", place.name(of: key))
        request.setBody(bytes)
        request.headers.append((Self.tokenField, token))
        request.headers.append(("x-amz-meta-lodestone-sha256", request.digest))
        request.headers += place.creationFields(at: .now)
        func isAccepted() async throws -> Bool {
            var answer: HTTPClientResponse?
            try await onlyIfFree(key, request) { answer = try await put($0) }
            return answer != nil
        }
        if try await isAccepted(), care == .none { return }
        do {
            try await confirm(key, token, bytes.count)
        } catch let error as ArchiveError where error.code != .exists {
            trust.note(obeys: false)
            throw error
        }
        // The segment is stored, so an error only leaves the question open.
        if care == .trial, let isStoredTwice = try? await isAccepted() { trust.note(obeys: !isStoredTwice) }
    }

    /// Sends a request that writes an object, on the condition that the object does not exist.
    func onlyIfFree(_ key: ObjectKey, _ request: S3Request, _ send: (S3Request) async throws -> Void) async throws {
        if replaceable.contains(key) { return try await send(request) }
        if !lacksConditions.isSet {
            do {
                var request = request
                request.headers.append(("If-None-Match", "*"))
                return try await send(request)
            } catch let failure as S3Failure where failure.isUnsupported {
                lacksConditions.set()
            } catch let failure as S3Failure where failure.isConditionFailed {
                // The object may be from an earlier attempt whose answer was lost. `confirm` detects another writer.
                return
            }
        }
        guard try await client.head(place.name(of: key)) == nil else { return }
        try await send(request)
    }

    /// Sends a body with the digests that the bucket requires.
    func put(_ request: S3Request) async throws -> HTTPClientResponse {
        var request = request
        if wantsMD5.isSet { _ = request.addMD5() }
        do {
            return try await client.send(request)
        } catch let failure as S3Failure where failure.asksForMD5 {
            guard request.addMD5() else { throw failure }
            wantsMD5.set()
            return try await client.send(request)
        }
    }

    /// Checks that the stored object is the one that this writer sent.
    func confirm(_ key: ObjectKey, _ token: String, _ byteCount: Int) async throws {
        guard let head = try await client.head(place.name(of: key)) else {
            throw ArchiveError(.storageUnavailable, subject(key), "the object is missing after it was written")
        }
        guard head.header(Self.tokenField) == token else { throw alreadyThere(key) }
        guard head.header("content-length").flatMap({ Int($0) }) == byteCount else {
            throw ArchiveError(
                .storageUnavailable, subject(key),
                "\(head.header("content-length") ?? "?") of \(byteCount) bytes are stored")
        }
        // Some servers ignore the header fields of a lock.
        guard place.lock == nil || ObjectLock(head) != nil else {
            throw ArchiveError(
                .misconfigured, subject(key), "the storage shows no lock for the new object",
                remedy: "give the user s3:GetObjectRetention, and use a bucket with object lock enabled")
        }
        if key.components.first == SelfBackupArchive.root {
            // The controller reads each of its backups back, and no name is used twice.
            versions.known.note(place.name(of: key), tag: head.header("etag"), counts: true)
        }
    }

    /// A random token that no other writer uses.
    static func newToken() -> String { Hex.encode(RandomBytes.make(count: 16)) }
}

/// Reads ranges of a staging file.
final class StagedBytes: Sendable {
    let path: String
    /// The size of the file.
    let byteCount: Int
    private let reader: FileReader

    init(path: String, byteCount: Int) throws(ArchiveError) {
        reader = try FileReader(path: path, subject: path, flags: O_NOFOLLOW)
        self.path = path
        self.byteCount = byteCount
    }

    func read(_ range: Range<Int>) throws(ArchiveError) -> [UInt8] {
        let bytes: [UInt8] = try reader.bytes(at: range.lowerBound, range.count)
        guard bytes.count == range.count else { throw .system("reading", path, errno: EIO) }
        return bytes
    }
}
