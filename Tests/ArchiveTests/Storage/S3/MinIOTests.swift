import Model
import TestSupport
import Testing
import Transport

@testable import Archive

/// Locks, versions, roles and server-side encryption on one real MinIO.
@Suite(
    .timeLimit(.minutes(10)),
    .enabled(if: RealMinIO.isInstalled, "put micromamba on the PATH and run scripts/fetch-companions"))
struct MinIOTests {
    private let directory: TemporaryDirectory
    private let large = SampleBytes.make(S3Options.smallestPart + 1)

    init() throws { directory = try TemporaryDirectory("staging", holdsMembers: false) }

    @Test("Locked objects outlive deletion and overwriting, and roles without the right to delete can store them")
    func all() async throws {
        try await RealMinIO.with(settings: ["MINIO_KMS_SECRET_KEY": "fleet:\(String(repeating: "A", count: 43))="]) {
            minio in
            try await BackupStorageConformance(
                open(minio.place(minio.makeBucket(objectLock: true)), minio), manyObjects: 7
            ).run()
            try await hidden(minio)
            for hasLocks in [false, true] { try await longLog(minio, hasLocks: hasLocks) }
            try await withoutDeletion(minio)
            try await role(minio)
        }
    }

    private func open(_ place: S3Place, _ minio: RealMinIO, isLocking: Bool = false) -> S3Storage {
        var (place, options) = (place, S3Options())
        (options.pageSize, options.partByteCount) = (3, S3Options.smallestPart)
        if isLocking { place.lock = S3Lock() }
        place.lock?.duration = .seconds(3600)
        return S3Storage(place, stagingDirectory: directory.path, engine: minio.engine, options: options)
    }

    private func key(_ name: String) throws -> ObjectKey { try ObjectKey(name.split(separator: "/").map(String.init)) }

    private func write(_ bytes: [UInt8], _ name: String, _ storage: S3Storage) async throws {
        try await BackupStorageConformance(storage).write(bytes, to: key(name))
    }

    private func holds(_ bytes: [UInt8], _ name: String, _ storage: S3Storage) async throws -> Bool {
        SampleBytes.areEqual(try await storage.read(key(name)).collect(upTo: 1 << 24, of: name), bytes)
    }

    private func hidden(_ minio: RealMinIO) async throws {
        let bucket = try await minio.makeBucket(objectLock: true)
        var place = try minio.place(bucket, prefix: "a b")
        let (plain, locking) = (open(place, minio), open(place, minio, isLocking: true))
        try await write([9], "old/manifest.json", plain)
        place.versionTime = .now
        let objects: [(String, [UInt8])] = [("b/snapshot.db", large), ("b/manifest.json", [1]), ("log/1", [2])]
        for (name, bytes) in objects { try await write(bytes, name, locking) }
        try await plain.delete(key("old/manifest.json"))
        let before = try await plain.protection(of: key("b/snapshot.db"))
        #expect(before.lockedUntil ?? .now > Timestamp.now + .seconds(3000) && !before.isHidden)
        // A name between the manifest and the data must not separate them.
        try await minio.overwrite("a b/b/n/log/x", in: bucket)
        try await minio.delete("a b/b/n/log/x", in: bucket)
        for harm in [minio.overwriteEverything, minio.deleteEverything] {
            try await harm(bucket)
            #expect(try await plain.list(below: key("")).map(\.byteCount) == [1, large.count, 1])
            for (name, bytes) in objects { #expect(try await holds(bytes, name, plain)) }
            let after = try await plain.protection(of: key("b/snapshot.db"))
            #expect(after.isHidden && after.lockedUntil == before.lockedUntil)
            let refusal = await #expect(throws: ArchiveError.self) { try await plain.delete(key("log/1")) }
            #expect(refusal?.code == .locked)
        }
        #expect(try await holds([9], "old/manifest.json", open(place, minio)))
        #expect(await plain.remedyForDeleted()?.contains("--s3-version-at") == true)
        let unfit = open(try await minio.place(minio.makeBucket()), minio, isLocking: true)
        let error = await #expect(throws: ArchiveError.self) { try await write([1], "a", unfit) }
        #expect(error?.detail.contains("has no object lock") == true)
    }

    /// With locks, the segments after revision 105 have one.
    private func longLog(_ minio: RealMinIO, hasLocks: Bool) async throws {
        let bucket = try await minio.makeBucket(objectLock: hasLocks)
        let place = try minio.place(bucket, prefix: "a b")
        let (plain, locking) = (open(place, minio), open(place, minio, isLocking: hasLocks))
        let log = ChangeLog(of: orders, in: plain)
        for after in Int64(0)..<120 {
            try await ChangeLog(of: orders, in: after < 105 ? plain : locking).store(
                LogSegmentName(after: after, through: after + 1), [1])
        }
        let claim = try orders.key().appending("owner.json")
        try await plain.store([1], as: claim)
        #expect(try await plain.list(below: orders.key(), .withoutSegments).map(\.key) == [claim])
        let middle = try await log.index(ListingScope(starts: 50..<54))
        #expect(middle.map(\.name.after) == [50, 51, 52, 53])
        #expect(plain.trust.next() == .none)
        let second = await #expect(throws: ArchiveError.self) { try await plain.store([2], as: middle[0].object.key) }
        #expect(second?.code == .exists)

        #expect(try await !VersionPile.grows(of: orders, in: plain))
        #expect(await (try? log.remove(through: 115)) == (hasLocks ? nil : 115))
        #expect(try await minio.names(in: bucket).count == (hasLocks ? 16 : 6))
        #expect(try await VersionPile.grows(of: orders, in: plain) == hasLocks)
        guard hasLocks else { return }
        let last = try #require(try await log.index().last).object.key
        for harm in [minio.overwriteEverything, minio.deleteEverything] {
            try await harm(bucket)
            #expect(try await log.plainBytes(at: last) == [1])
            #expect(try await log.segments().map(\.after) == Array(105..<120))
        }
    }

    /// The permissions are those that the manual lists.
    private func withoutDeletion(_ minio: RealMinIO) async throws {
        let actions = [
            "ListBucket", "ListBucketMultipartUploads", "GetObject", "PutObject", "ListMultipartUploadParts",
            "ListBucketVersions", "GetObjectVersion", "GetObjectRetention", "GetObjectLegalHold", "PutObjectRetention",
        ].map { Value.string("s3:\($0)") }
        let policy: Value = [
            "Version": "2012-10-17",
            "Statement": [["Effect": "Allow", "Action": .array(actions), "Resource": "arn:aws:s3:::*"]],
        ]
        let bucket = try await minio.makeBucket(objectLock: true)
        let issued = try await CredentialsIssuer(
            source: S3CredentialsSource(environment: [:], remedy: ""), engine: minio.engine
        ).issue(
            from: .assumed(
                .init(service: minio.url, region: "us-east-1", parameters: ["Policy": policy.json]),
                by: .keys(minio.place(bucket).credentials)))
        var place = try S3Place(url: minio.url, bucket: bucket, credentials: issued.credentials)
        let storage = open(place, minio, isLocking: true)
        // Two interrupted attempts leave their data.
        for bytes in [[1], [2]] as [[UInt8]] {
            try await write(bytes, "b/snapshot.db", storage)
            try await storage.clear(key("b/snapshot.db"))
        }
        try await write(large, "b/snapshot.db", storage)
        try await write([3], "b/manifest.json", storage)
        try await write([4], "free", open(place, minio))
        let refusal = await #expect(throws: ArchiveError.self) { try await storage.delete(key("free")) }
        #expect(refusal?.remedy.contains("appendOnly") == true)
        place.isAppendOnly = true
        let kept = await #expect(throws: ArchiveError.self) { try await open(place, minio).delete(key("free")) }
        #expect(kept?.code == .locked)
        try await minio.deleteEverything(in: bucket)
        #expect(try await holds(large, "b/snapshot.db", open(place, minio)))
    }

    private func role(_ minio: RealMinIO) async throws {
        try writeTextFile(
            directory.file("config"),
            "[default]\nrole_arn = arn:aws:iam::1:role/etcd\ncredential_source = Environment\n")
        let environment = [
            "HOME": directory.path, "AWS_CONFIG_FILE": directory.file("config"), "AWS_ENDPOINT_URL_STS": minio.url,
            "AWS_ACCESS_KEY_ID": minio.accessKeyID, "AWS_SECRET_ACCESS_KEY": minio.secretAccessKey,
        ]
        // By this clock all credentials have expired, so each request of an upload gets new ones.
        let renewal = RenewedCredentials(
            S3CredentialsSource(environment: environment, profile: "default", remedy: ""), engine: minio.engine
        ) { .now + .seconds(86_400) }
        let first = try await renewal.current()
        #expect(try await renewal.current() != first)
        var place = try await S3Place(
            url: minio.url, bucket: minio.makeBucket(), credentials: RenewedCredentials.placeholder)
        place.renewal = renewal
        for (method, bytes) in [("AES256", [1]), ("aws:kms:fleet", large)] {
            place.encryption = S3Encryption(method)
            let (storage, name) = (open(place, minio), "\(bytes.count)")
            try await write(bytes, name, storage)
            #expect(try await holds(bytes, name, storage))
            #expect(
                try await storage.client.head(name)?.header("x-amz-server-side-encryption") == String(method.prefix(7)))
        }
    }

    /// rclone treats remotes with buckets differently from those with files.
    @Test("A bucket is a storage through rclone too", .enabled(if: Companions.hasRclone, "rclone is not installed"))
    func remote() async throws {
        try await RealMinIO.with { minio in
            let settings =
                "type = s3\nprovider = Minio\nendpoint = \(minio.url)\naccess_key_id = \(minio.accessKeyID)\n"
                + "secret_access_key = \(minio.secretAccessKey)"
            let storage = try await RcloneStorageTests.storage(settings, path: minio.makeBucket(), in: directory.path)
            try await BackupStorageConformance(storage, manyObjects: 1).run()
        }
    }
}
