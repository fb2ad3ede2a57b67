import Model
import Transport

/// The upload of a staging file in parts.
///
/// A part that arrived is never sent again, even if the upload is restarted: the journal next to the file contains the
/// upload ID, and the storage lists the parts. Each part is sent with its SHA-256, which the server checks. The
/// completion request contains the ETags of exactly these parts.
struct PartedUpload {
    let storage: S3Storage
    let source: StagedBytes
    let key: ObjectKey

    /// How long the server may send nothing while it joins the parts.
    private static let completionSilence: Duration = .seconds(120)

    private var client: S3Client { storage.client }
    private var name: String { storage.place.name(of: key) }
    private var journal: UploadJournal { UploadJournal(besides: source.path) }

    /// Sends the missing parts and completes the upload.
    func run() async throws {
        var (entry, tags): (UploadJournal.Entry, [Int: String])
        if let begun = try await resume() {
            (entry, tags) = begun
        } else {
            (entry, tags) = (try await begin(), [:])
        }
        do {
            try await send(entry, &tags)
        } catch let failure as S3Failure where failure.isNotFound {
            // A rule of the bucket or a user ended the upload. The next attempt starts a new one.
            journal.remove()
            throw ArchiveError(
                .storageUnavailable, storage.subject(key), "the upload was ended by the storage or by another client")
        }
        do {
            try await complete(entry, tags)
        } catch let error as ArchiveError where error.code == .exists {
            await abandon(entry)
            throw error
        }
        journal.remove()
    }

    private func begin() async throws -> UploadJournal.Entry {
        var entry = UploadJournal.Entry()
        entry.name = name
        entry.token = S3Storage.newToken()
        entry.byteCount = Int64(source.byteCount)
        entry.partByteCount = Int64(storage.options.partByteCount(for: source.byteCount))
        var request = S3Request("POST", name, query: ["uploads": ""])
        request.headers.append((S3Storage.tokenField, entry.token))
        request.headers += storage.place.creationFields(at: .now)
        let answer = try await client.document(request)
        guard let id = answer["UploadId"], !id.isEmpty else {
            throw S3Failure(.malformed("the storage started an upload without an upload ID"))
        }
        entry.uploadID = id
        // No part is sent before the journal is written, so an unknown upload contains no data.
        try journal.write(entry)
        return entry
    }

    /// The upload that an earlier attempt started, with the ETags of the parts that arrived.
    private func resume() async throws -> (UploadJournal.Entry, [Int: String])? {
        guard let entry = journal.read(), entry.name == name, entry.byteCount == Int64(source.byteCount) else {
            return nil
        }
        do {
            var tags: [Int: String] = [:]
            for part in try await S3Listing(client: client).parts(of: entry.uploadID, name)
            where part.byteCount == range(of: part.number, entry).count {
                tags[part.number] = part.tag
            }
            return (entry, tags)
        } catch let failure as S3Failure where failure.isNotFound {
            return nil
        }
    }

    private func send(_ entry: UploadJournal.Entry, _ tags: inout [Int: String]) async throws {
        let count = (source.byteCount + Int(entry.partByteCount) - 1) / Int(entry.partByteCount)
        var missing = (1...count).filter { tags[$0] == nil }[...]
        try await withThrowingTaskGroup(of: (Int, String).self) { group in
            func sendNext() {
                guard let number = missing.popFirst() else { return }
                group.addTask { (number, try await send(part: number, entry)) }
            }
            for _ in 0..<max(storage.options.partsAtOnce, 1) { sendNext() }
            while let (number, tag) = try await group.next() {
                tags[number] = tag
                sendNext()
            }
        }
    }

    private func send(part number: Int, _ entry: UploadJournal.Entry) async throws -> String {
        var request = S3Request("PUT", name, query: ["partNumber": "\(number)", "uploadId": entry.uploadID])
        request.setBody(try source.read(range(of: number, entry)))
        guard let tag = try await storage.put(request).header("etag"), !tag.isEmpty else {
            throw S3Failure(.malformed("the storage accepted a part without returning an ETag"))
        }
        return tag
    }

    private func complete(_ entry: UploadJournal.Entry, _ tags: [Int: String]) async throws {
        var request = S3Request("POST", name, query: ["uploadId": entry.uploadID])
        let parts = tags.sorted { $0.key < $1.key }.map { number, tag in
            "<Part><PartNumber>\(number)</PartNumber><ETag>\(XMLNode.escaped(tag))</ETag></Part>"
        }
        request.setBody(Array("<CompleteMultipartUpload>\(parts.joined())</CompleteMultipartUpload>".utf8))
        request.silence = Self.completionSilence
        // Servers without conditional completion ignore the condition, so the key is always checked first.
        if !storage.replaceable.contains(key), let head = try await client.head(name),
            head.header(S3Storage.tokenField) != entry.token
        {
            throw storage.alreadyThere(key)
        }
        do {
            try await storage.onlyIfFree(key, request) { _ = try await client.document($0) }
        } catch let failure as S3Failure where failure.isNotFound || failure.isTransient {
            // The answer to the completion may have been lost. The stored object shows whether it succeeded.
            guard try await client.head(name)?.header(S3Storage.tokenField) == entry.token else { throw failure }
        }
        try await storage.confirm(key, entry.token, source.byteCount)
    }

    /// Aborts an upload whose key is already in use.
    ///
    /// If this fails, the journal is kept and the upload is aborted later.
    private func abandon(_ entry: UploadJournal.Entry) async {
        do {
            _ = try await client.send(S3Request("DELETE", name, query: ["uploadId": entry.uploadID]))
            journal.remove()
        } catch {
            return
        }
    }

    private func range(of number: Int, _ entry: UploadJournal.Entry) -> Range<Int> {
        let start = (number - 1) * Int(entry.partByteCount)
        return min(start, source.byteCount)..<min(start + Int(entry.partByteCount), source.byteCount)
    }
}
