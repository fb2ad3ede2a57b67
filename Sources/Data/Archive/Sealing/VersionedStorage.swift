import Model

/// A version of an object that was deleted or overwritten, and that its storage still has.
struct FormerVersion: Sendable {
    let object: StoredObject
    let id: VersionID
}

/// A storage that can keep the bytes of deleted objects.
protocol VersionedStorage: BackupStorage {
    /// Passes on the former versions below a prefix.
    ///
    /// - Throws: `ArchiveError`, with the code `accessDenied` if the user may not list them.
    func scanFormerVersions(below prefix: ObjectKey, _ take: (FormerVersion) async throws -> Void) async throws

    /// At least the header of an encrypted version.
    func beginning(of version: FormerVersion) async throws -> ByteStream

    /// The time until which the storage refuses to remove a version; nil if it can be removed.
    func keptUntil(_ version: FormerVersion) async throws -> Timestamp?

    /// Removes a version permanently.
    func remove(_ version: FormerVersion) async throws
}

extension S3Storage: VersionedStorage, ReplacingStorage {
    func scanFormerVersions(below prefix: ObjectKey, _ take: (FormerVersion) async throws -> Void) async throws {
        try await translatingFailures(of: location) {
            do {
                try await S3Listing(client: client).scanHistories(below: place.beginning(below: prefix), .all) {
                    _, history in
                    for version in history.versions where !version.isCurrent {
                        if let object = stored(version.object) {
                            try await take(FormerVersion(object: object, id: version.id))
                        }
                    }
                    return true
                }
            } catch let failure as S3Failure where failure.isUnsupported {
                // The server has no versions.
            } catch let failure as S3Failure where failure.isDenied {
                throw ArchiveError(
                    .accessDenied, location, "the user may not list the versions of deleted objects",
                    remedy: "give the user s3:ListBucketVersions")
            }
        }
    }

    func beginning(of version: FormerVersion) async throws -> ByteStream {
        let key: ObjectKey = version.object.key
        let download: S3Download = S3Download(
            client: client, name: place.name(of: key), version: version.id,
            limit: ObjectSealer.headerLimit(of: version.object), subject: subject(key))
        try await download.begin()
        return ByteStream { try await download.next() }
    }

    func keptUntil(_ version: FormerVersion) async throws -> Timestamp? {
        try await translatingFailures(of: subject(version.object.key)) {
            try await client.head(place.name(of: version.object.key), version: version.id)
                .flatMap { ObjectLock($0) }?.end(at: .now)
        }
    }

    func remove(_ version: FormerVersion) async throws {
        let key: ObjectKey = version.object.key
        try await translatingFailures(of: subject(key)) {
            do {
                try await client.send(S3Request("DELETE", place.name(of: key), query: version.id.query))
            } catch let failure as S3Failure
                where failure.isDenied && failure.archiveError("", in: place).code != .locked
            {
                throw ArchiveError(
                    .accessDenied, subject(key), "the user may not remove its deleted version",
                    remedy: "give the user s3:DeleteObjectVersion, or let a lifecycle rule of the bucket remove it")
            }
        }
    }

    func replace(_ key: ObjectKey, with bytes: [UInt8]) async throws {
        replaceable.insert(key)
        defer { replaceable.remove(key) }
        try await FormWriter.store(bytes, as: key, in: self, form: StoredForm())
    }
}
