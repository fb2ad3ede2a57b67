import Model
import Synchronization
import Transport

/// Reads a bucket behind its delete markers and overwritten objects, as ``VersionChoice`` decides.
final class S3Versions: Sendable {
    typealias Version = ObjectHistory.Version

    private let client: S3Client
    /// Whether versions are read; nil until the bucket has answered.
    private let isUsed: Mutex<Bool?> = Mutex(nil)

    /// When hidden versions were found without a lock.
    ///
    /// Each listing would otherwise ask for all that retention removed.
    private static let unlocked: Mutex<[String: ContinuousClock.Instant]> = Mutex([:])
    /// After this time, a lock that a user has added to a hidden version is noticed.
    private static let memory: Duration = .seconds(86_400)
    private static let mostRemembered: Int = 50_000

    init(client: S3Client) { self.client = client }

    /// The objects whose names start with a text; nil if the plain listing applies.
    func objects(below beginning: String) async throws -> [S3Listing.Object]? {
        guard let all = try await histories(below: beginning) else { return nil }
        return try await choose(among: all).values.map(\.object)
    }

    /// The ID of the hidden version that counts for a name; nil if a plain request applies.
    func hiddenVersion(of name: String) async throws -> String? {
        guard let history = try await histories(below: name)?[name], !history.isUntouched else { return nil }
        var all: [String: ObjectHistory] = [name: history]
        if let manifest = VersionChoice.manifest(of: name) {
            all[manifest] = try await histories(below: manifest)?[manifest]
        }
        return try await choose(among: all)[name].flatMap { $0.isCurrent ? nil : $0.id }
    }

    /// How to read the deleted objects whose names start with a text; nil if there are none.
    func remedy(below beginning: String) async -> String? {
        do {
            let deleted: [ObjectHistory] = try await S3Listing(client: client).histories(below: beginning).values
                .filter { $0.current == nil }
            guard let last = deleted.compactMap({ $0.versions.first?.object.modified }).max() else { return nil }
            return "the bucket keeps \(deleted.count) deleted objects as versions; to read them without a lock, add "
                + "--s3-version-at \(last.text(fractionDigits: 3)), the time of the last write, or another time before the deletion"
        } catch let failure as S3Failure where failure.isDenied {
            return "check the location; to find deleted backups in a bucket with versions, \(Self.permissions)"
        } catch {
            return nil
        }
    }

    private static let permissions: String =
        "give the user s3:ListBucketVersions, s3:GetObjectVersion and s3:GetObjectRetention"

    private func choose(among all: [String: ObjectHistory]) async throws -> [String: Version] {
        if let time = client.place.versionTime { return all.compactMapValues { $0.visible(at: time) } }
        return try await VersionChoice { try await self.isLocked($0) }.choose(among: all)
    }

    /// Whether the user has asked for locks or versions.
    ///
    /// A missing permission is then an error before it matters.
    private var isRequired: Bool { client.place.lock != nil || client.place.versionTime != nil }

    private var denial: ArchiveError {
        ArchiveError(
            .accessDenied, client.place.location, "the user may not read versions of objects", remedy: Self.permissions)
    }

    private func histories(below beginning: String) async throws -> [String: ObjectHistory]? {
        guard try await mayHaveLocks() else { return nil }
        do {
            return try await S3Listing(client: client).histories(below: beginning)
        } catch let failure as S3Failure where !failure.isTransient {
            if isRequired { throw failure.isDenied ? denial : failure }
            if failure.mayBeOfExpiry { throw failure }
            isUsed.withLock { $0 = false }
            return nil
        }
    }

    private func mayHaveLocks() async throws -> Bool {
        if let known = isRequired ? true : isUsed.withLock(\.self) { return known }
        let found: Bool
        do {
            found =
                try await client.document(S3Request("GET", query: ["object-lock": ""]))["ObjectLockEnabled"]
                == "Enabled"
        } catch let failure as S3Failure where !failure.isTransient {
            // The plain request that follows reports bad credentials.
            if failure.mayBeOfExpiry { return false }
            found = failure.isDenied
        }
        isUsed.withLock { $0 = found }
        return found
    }

    private func isLocked(_ version: Version) async throws -> Bool {
        // A server shows locks only to some users.
        let place: S3Place = client.place
        let entry: String =
            "\(place.host)/\(place.bucket)/\(version.object.name) \(version.id) \(place.credentials.accessKeyID)"
        if let seen = Self.unlocked.withLock({ $0[entry] }), .now - seen < Self.memory { return false }
        let lock: ObjectLock?
        do {
            lock = try await client.head(version.object.name, version: version.id).flatMap { ObjectLock($0) }
        } catch let failure as S3Failure where failure.status == 403 && failure.code.isEmpty {
            if isRequired { throw denial }
            lock = nil
        }
        if lock?.holds(at: .now) ?? false { return true }
        Self.unlocked.withLock {
            if $0.count >= Self.mostRemembered { $0.removeAll() }
            $0[entry] = .now
        }
        return false
    }
}
