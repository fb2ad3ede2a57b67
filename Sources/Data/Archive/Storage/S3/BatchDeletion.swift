/// Deletes many objects of a bucket with S3's DeleteObjects.
///
/// A deletion would hide a locked object. Locks end in the order in which their objects were written, so a run of objects
/// is judged by its ends, as ``VersionChoice`` does it.
struct BatchDeletion {
    let storage: S3Storage

    /// Fewer objects are deleted one by one.
    private static let fewest: Int = 4

    func run(_ keys: [ObjectKey]) async throws {
        for start in stride(from: 0, to: keys.count, by: VersionChoice.runLength) {
            try await delete(keys[start...].prefix(VersionChoice.runLength))
        }
    }

    private func delete(_ run: ArraySlice<ObjectKey>) async throws {
        guard run.count >= Self.fewest, !storage.place.isAppendOnly, let first = run.first, let last = run.last,
            try await isFree(first)
        else { return try await storage.delete(each: run) }
        guard try await isFree(last) else {
            try await delete(run.prefix(run.count / 2))
            return try await delete(run.dropFirst(run.count / 2))
        }
        // Single requests work with every server, and name the cause of a refusal.
        if try await !send(run) { try await storage.delete(each: run) }
    }

    private func isFree(_ key: ObjectKey) async throws -> Bool {
        do {
            return try await storage.keptUntil(key) == nil
        } catch let error as ArchiveError where error.code == .notFound {
            // It says nothing about its neighbours.
            return false
        }
    }

    /// Returns whether the server has deleted all objects.
    private func send(_ run: ArraySlice<ObjectKey>) async throws -> Bool {
        let objects: [String] = run.map { "<Object><Key>\(XMLNode.escaped(storage.place.name(of: $0)))</Key></Object>" }
        var request: S3Request = S3Request("POST", query: ["delete": ""])
        request.setBody(Array("<Delete><Quiet>true</Quiet>\(objects.joined())</Delete>".utf8))
        request.headers.append(("Content-Type", "application/xml"))
        guard request.addMD5() else { return false }
        defer { for key in run { LogRecall.noteChange(of: storage.place.name(of: key), in: storage.place) } }
        do {
            let answer: XMLNode = try await storage.client.document(request)
            return answer.name == "DeleteResult" && answer.child("Error") == nil
        } catch is S3Failure {
            return false
        }
    }
}
