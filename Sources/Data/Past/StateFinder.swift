import Archive
import Etcd
import Model

/// Gets the plan for a point in the past, and adds what only a reader of keys can do.
///
/// It waits for the latest changes of a cluster that answers, and reads earlier revisions from a later backup.
struct StateFinder {
    /// How long a listing of the storage serves requests that continue an answer, and so name its whole point.
    private static let listingAge: Duration = .seconds(60)

    let session: PastSession
    /// Whether the caller needs the backup, so that it is opened while the log is read.
    var opensBackup: Bool = true
    /// Reads the segments in the search for a time.
    var search: TimeSearch = TimeSearch()

    private var catalog: PastCatalog { session.catalog }
    private var place: PastPlace { session.place }

    /// The state at a point.
    ///
    /// - Throws: `KeyReadingError`, `ArchiveError`.
    func state(at point: PastPoint) async throws -> PastState {
        let choice: StateChoice
        do {
            choice = try await choose(place.wish(for: point), isFollowUp: point.incarnation != nil)
        } catch let error as ArchiveError {
            throw refusal(error)
        }
        if opensBackup { await session.prepare(choice.backup) }
        var source: PastSource = PastSource()
        source.backup = place.name(of: choice.backup)
        source.incarnation = place.cluster.incarnation
        source.revision = choice.revision
        source.time = point.time
        source.warnings = choice.warnings + doubts(about: choice, at: point)
        if point.time == nil {
            let changed: Timestamp? = try await lastChange(of: choice, isFollowUp: point.incarnation != nil)
            source.time = [changed, choice.idleTime].compactMap(\.self).max()
        }
        return PastState(choice: choice, source: source)
    }

    /// The time of the last change of a state; nil if it was caught up, and so happened at an unknown earlier time.
    private func lastChange(of choice: StateChoice, isFollowUp: Bool) async throws -> Timestamp? {
        let subject: [String] = PastState.subject(of: choice)
        if isFollowUp, let known = session.memory.times.last(where: { $0.subject == subject }) { return known.time }
        let time: Timestamp? = try await session.memory.reader.lastChange(of: choice)?.knownTime
        session.memory.times = session.memory.times.suffix(1) + [(subject, time)]
        return time
    }

    /// Checks that the listed incarnation may be read, and has a backup unless it `mayBeEmpty`.
    func requireIncarnation(mayBeEmpty: Bool = false) throws {
        do {
            _ = try session.informed.catalog.incarnation(for: place.wish(for: PastPoint()))
        } catch {
            if error.needsIncarnation || !mayBeEmpty { throw refusal(error) }
        }
    }

    private func choose(_ wish: StateWish, isFollowUp: Bool) async throws -> StateChoice {
        let isFresh: Bool = isFollowUp && session.memory.listed.map { .now - $0 < Self.listingAge } ?? false
        if let revision = wish.point.revision, isFresh, let choice = try? await choose(revision, wish) { return choice }
        try await session.list()
        switch wish.target {
        case .revision(let revision):
            if revision > catalog.end { try await session.catchUp() }
            return try await choose(revision, wish)
        case .time(let time): return try await choose(time, wish)
        case .latest:
            try await session.catchUp()
            return try await session.find(wish)
        case nil: return try await session.find(wish)
        }
    }

    private func choose(_ revision: Int64, _ wish: StateWish) async throws -> StateChoice {
        let known: StateCatalog = session.informed.catalog
        if let named = try known.backup(namedIn: wish.point) {
            if let error = known.badBackups[named.id] { throw error }
            let range: Revisions = catalog.revisions(from: named)
            guard !range.contains(revision) else { return try known.choice(of: named, at: revision) }
            throw KeyReadingError(
                .compacted,
                "the backup \(place.name(of: named)) and the change log after it have \(range.text), not \(revision)")
        }
        try requireIncarnation()
        let holder: BackupManifest? = catalog.holder(of: revision)
        do {
            let choice: StateChoice = try await session.find(wish)
            guard let holder, !holder.isInDoubt, choice.backup.isInDoubt else { return choice }
            return try known.choice(of: holder, at: revision)
        } catch let error as ArchiveError {
            if let holder { return try known.choice(of: holder, at: revision) }
            guard error.code == .incomplete else { throw error }
            throw KeyReadingError(
                .compacted,
                known.explaining(
                    "the backups and the change log have \(catalog.coverage), not revision \(revision)",
                    in: place.cluster))
        }
    }

    private func choose(_ time: Timestamp, _ wish: StateWish) async throws -> StateChoice {
        guard time <= .now else {
            throw KeyReadingError(.invalid, "\(time) is in the future; the controller's clock shows \(Timestamp.now)")
        }
        if opensBackup, wish.point.backup == nil, let likely = catalog.backups.last(where: { $0.finished <= time }) {
            await session.prepare(likely)
        }
        do {
            let choice: StateChoice = try await session.find(wish, with: search)
            if !isAfterLog { return choice }
        } catch is ArchiveError where isAfterLog {
            // The recorder may not have stored the time yet.
        }
        try await session.catchUp()
        return try await session.find(wish, with: search)
    }

    /// Whether the last time that was searched follows all stored changes.
    private var isAfterLog: Bool {
        guard case .beyond(let end, _) = session.memory.reader.catalog.placement else { return false }
        return end >= session.settledEnd
    }

    /// The warnings that need more than the plan knows.
    private func doubts(about choice: StateChoice, at point: PastPoint) -> [String] {
        guard point.backup == nil, point.time == nil else { return [] }
        if let revision = point.revision {
            guard revision <= catalog.usedTwice else { return [] }
            return [
                "revision \(revision) may have been used twice, because the data was replaced; choose with --at-time or "
                    + "--from-backup"
            ]
        }
        guard session.present.map({ $0.revision > choice.revision }) ?? true else { return [] }
        let now: String = session.present.map { "has revision \($0.revision)" } ?? "does not confirm its revision"
        return ["the stored changes end at revision \(choice.revision), and the cluster \(now)"]
    }

    /// The error of a plan as a reader of keys reports it; an error of reading stays as it is.
    private func refusal(_ error: ArchiveError) -> any Error {
        guard error.segment == nil, [.incomplete, .notFound].contains(error.code) else { return error }
        let isUnrecorded: Bool = error.code == .incomplete && catalog.segments.isEmpty && place.patience == .zero
        return KeyReadingError(
            error.code == .notFound ? .notFound : .compacted,
            "\(error.subject): \(error.detail); \(error.remedy)\(isUnrecorded ? "; spec.backup.log records changes" : "")"
        )
    }
}
