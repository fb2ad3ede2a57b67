import Model
import Synchronization
import Transport

/// Reads a bucket behind its delete markers and overwritten objects, as ``VersionChoice`` decides.
final class S3Versions: Sendable {
    typealias Version = ObjectHistory.Version

    private let client: S3Client
    /// Whether versions are read; nil until the bucket has answered.
    private let isUsed: Mutex<Bool?> = Mutex(nil)

    /// Whether the bucket has said that it has object lock.
    private let hasLocks: SharedFlag = SharedFlag()

    /// When hidden versions were found without a lock.
    ///
    /// Each listing would otherwise ask for all that retention removed.
    private static let unlocked: Mutex<[String: ContinuousClock.Instant]> = Mutex([:])
    /// After this time, a lock that a user has added to a hidden version is noticed.
    private static let memory: Duration = .seconds(86_400)
    private static let mostRemembered: Int = 50_000

    let known: KnownObjects
    /// The IDs of the hidden segments that the last listing has shown; after an attack, a restore reads thousands.
    private let hidden: Mutex<[Int: VersionID]> = Mutex([:])
    /// How many deleted or overwritten objects are judged together.
    private static let batchSize: Int = 8 * VersionChoice.runLength

    init(client: S3Client) { (self.client, known) = (client, KnownObjects(in: client.place)) }

    /// Passes on the objects that count among those whose names start with a text.
    ///
    /// If the names include those of only one change log, `log` is their beginning.
    func scan(below beginning: String, _ scope: ListingScope, log: String?, _ take: (S3Listing.Object) -> Void)
        async throws
    {
        var hasBegun: Bool = false
        func pass(_ object: S3Listing.Object) {
            hasBegun = true
            take(object)
        }
        if try await mayHaveLocks() {
            do {
                if let recall = client.place.recall, let log, client.place.lock != nil || hasLocks.isSet {
                    return try await scan(below: beginning, recalling: log, with: recall, pass)
                }
                return try await scanVersions(below: beginning, scope) { _, _, chosen in
                    if let chosen { pass(chosen.object) }
                }
            } catch let failure as S3Failure where !failure.isTransient && !hasBegun {
                try giveUp(after: failure)
            }
        }
        try await S3Listing(client: client).scan(below: beginning, scope) { object in
            if !VersionChoice.isOfLog(object.name) { known.note(object.name, tag: object.tag, counts: true) }
            take(object)
        }
    }

    /// Lists the open pages of a log and all other objects, and adds the remembered segments.
    private func scan(
        below beginning: String, recalling log: String, with recall: LogRecall, _ take: (S3Listing.Object) -> Void
    ) async throws {
        let visit: LogRecall.Visit = recall.begin(log, in: client.place, pageSize: client.options.pageSize, at: .now)
        let open: ListingScope = ListingScope(ranges: visit.pages.open)
        var rows: [LogPages.Row] = []
        try await scanVersions(below: beginning, open) { name, history, chosen in
            if let segment = LogPages.segment(named: name, in: log) {
                guard open.includes(segment) else { return }
                rows.append(LogPages.Row(segment, in: log, history, chosen: chosen))
            }
            if let chosen { take(chosen.object) }
        }
        for segment in visit.pages.remembered {
            let object: S3Listing.Object = segment.object(in: log)
            known.note(object.name, hash: segment.tag)
            take(object)
        }
        recall.end(visit, with: rows, at: .now)
    }

    /// Passes on each name with its history, and the version that counts.
    private func scanVersions(
        below beginning: String, _ scope: ListingScope, _ take: (String, ObjectHistory, Version?) -> Void
    )
        async throws
    {
        // The log has batches of its own, so each listing asks for the same locks.
        var (segments, others): ([String: ObjectHistory], [String: ObjectHistory]) = ([:], [:])
        var backup: Substring?
        func judge(_ batch: [String: ObjectHistory]) async throws {
            let chosen: [String: Version] = try await choose(among: batch)
            for (name, history) in batch {
                let version: Version? = chosen[name]
                known.note(name, tag: history.current?.object.tag, counts: version?.isCurrent ?? false)
                if VersionChoice.isOfLog(name) {
                    hidden.withLock { $0[name.hashValue] = version?.isCurrent == false ? version?.id : nil }
                }
                take(name, history, version)
            }
        }
        try await S3Listing(client: client).scanHistories(below: beginning, scope) { name, history in
            let isOfLog: Bool = VersionChoice.isOfLog(name)
            if isOfLog, history.isUntouched, client.place.versionTime == nil, let current = history.current {
                known.note(name, tag: current.object.tag, counts: true)
                take(name, history, current)
                return true
            }
            // The data of a backup is judged with its manifest, whatever lies between them.
            if !(backup.map(name.hasPrefix) ?? false) {
                if others.count >= Self.batchSize { try await judge(exchange(&others, with: [:])) }
                backup = name.hasSuffix("/" + BackupID.manifestName) ? name.dropLast(BackupID.manifestName.count) : nil
            }
            if segments.count >= Self.batchSize { try await judge(exchange(&segments, with: [:])) }
            if isOfLog { segments[name] = history } else { others[name] = history }
            return true
        }
        for batch in [others, segments] { try await judge(batch) }
    }

    /// Sends a request for the version that counts; `send` gets its ID, or nil for the current one, and returns the ETag.
    func withVersion<Answer>(of name: String, _ send: (VersionID?) async throws -> (answer: Answer, tag: String?))
        async throws -> Answer
    {
        if let version = hidden.withLock({ $0[name.hashValue] }) { return try await send(version).answer }
        if known.contains(name) {
            do {
                let (answer, tag): (Answer, String?) = try await send(nil)
                if known.contains(name, tag: tag) { return answer }
            } catch let error as ArchiveError where !error.isRetryable || error.isRefusal {
                // What another client has put over the object can fail in any way.
            }
            LogRecall.noteChange(of: name, in: client.place)
        }
        // No download is open during these requests; an unread one can hold up a proxy.
        return try await send(try await hiddenVersion(of: name)).answer
    }

    /// The ID of the hidden version that counts for a name; nil if a plain request applies.
    private func hiddenVersion(of name: String) async throws -> VersionID? {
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
            var (count, newest): (Int, Timestamp?) = (0, nil)
            try await S3Listing(client: client).scanHistories(below: beginning, .all) { _, history in
                guard history.current == nil else { return true }
                (count, newest) = (
                    count + 1, [newest, history.versions.first?.object.modified].compactMap(\.self).max()
                )
                return true
            }
            guard let last = newest else { return nil }
            return "the bucket keeps \(count.counted("deleted object")) as versions; to read them without a lock, add "
                + "--s3-version-at \(shell: last.text(fractionDigits: 3)), the time of the last write, or another time before the deletion"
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
            try giveUp(after: failure)
            return nil
        }
    }

    /// Uses plain requests from now on, unless the versions are needed or may be readable soon.
    private func giveUp(after failure: S3Failure) throws {
        if isRequired { throw failure.isDenied ? denial : failure }
        if failure.mayBeOfExpiry { throw failure }
        isUsed.withLock { $0 = false }
    }

    private func mayHaveLocks() async throws -> Bool {
        if let known = isRequired ? true : isUsed.withLock(\.self) { return known }
        let found: Bool
        do {
            found =
                try await client.document(S3Request("GET", query: ["object-lock": ""]))["ObjectLockEnabled"]
                == "Enabled"
            if found { hasLocks.set() }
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
            "\(place.host)/\(place.bucket)/\(version.object.name) \(version.id.query) \(place.credentials.accessKeyID)"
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
