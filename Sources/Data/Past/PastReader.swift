import Archive
package import Etcd
package import Model
import Synchronization
import System
import Threads

/// Reads keys, histories and changes of clusters from their backups and change logs, without an etcd process.
///
/// Two requests run at a time, and one of each namespace. Each has at most one unpacked backup, which stays for further
/// pages until it is idle or another cluster needs its place. So there are never more than two copies on the disk.
package final class PastReader: Sendable {
    /// The place for unpacked backups and for large tables of keys.
    package struct Scratch: Sendable {
        let directory: String
        let requireRoom: @Sendable (Int) throws -> Void

        /// Creates the place; `requireRoom` throws if a file of this size must not be written there.
        package init(in directory: String, requireRoom: @escaping @Sendable (Int) throws -> Void = { _ in }) {
            (self.directory, self.requireRoom) = (directory, requireRoom)
        }
    }

    package struct Limits: Sendable {
        /// The memory of a table of keys, in bytes; the rest of it is in a scratch file.
        package var window: Int = 8 << 20
        /// How long a history is searched.
        package var history: Duration = .seconds(5)
        /// How long an unpacked backup is kept after its last use.
        package var idle: Duration = .seconds(120)

        package init() {}
    }

    private struct State {
        /// The memories that no request uses, oldest first, each with the task that ends it.
        var idle: [(name: String, memory: PastMemory, expiry: Task<Void, Never>)] = []
        var busy: Int = 0
    }

    private static let places: Int = 2
    private static let mostAttempts: Int = 6

    private let scratch: Scratch
    private let limits: Limits
    private let turns: Limiter = Limiter(limit: PastReader.places, waiting: 8)
    private let state: Mutex<State> = Mutex(State())

    package init(scratch: Scratch, limits: Limits = Limits()) {
        (self.scratch, self.limits) = (scratch, limits)
    }

    /// Reads a page of the keys at a point.
    ///
    /// - Throws: `KeyReadingError`, `ArchiveError`, `CancellationError`; so do all other functions.
    package func page(_ query: KeyQuery, at point: PastPoint, in place: PastPlace) async throws -> KeyPage {
        try await reading(place) {
            try await PastListing(session: $0).page(query, at: point)
        }
    }

    /// Reads a key at a point, and with a `limit` its versions up to there.
    package func value(_ query: KeyQuery, at point: PastPoint, in place: PastPlace) async throws -> StoredKey {
        try await reading(place) { [limits] in
            try await PastValue(session: $0, patience: limits.history).value(query, at: point)
        }
    }

    /// Continues the history that the cluster gave; without one, the key is searched from the end of the log.
    package func history(_ query: KeyQuery, continuing live: StoredKey?, in place: PastPlace) async throws -> StoredKey
    {
        try await reading(place) { [limits] session in
            try await session.list()
            try StateFinder(session: session).requireIncarnation(mayBeEmpty: !place.hasAlternative)
            let end: Int64 = session.settledEnd
            if live?.history.last.map({ $0.modRevision - 1 > end }) ?? true { try await session.catchUp() }
            var known = live ?? StoredKey()
            let last = query.revision ?? max(session.catalog.end, session.present?.revision ?? 0)
            if live == nil {
                var source = PastSource()
                (source.incarnation, source.revision) = (place.cluster.incarnation, last)
                (known.revision, known.source) = (last, source)
            }
            var history = PastHistory(of: query.prefix, limit: query.limit, in: session, patience: limits.history)
            return try await history.completing(known, through: last)
        }
    }

    /// Reads a page of the keys that changed between two points.
    package func changes(
        _ query: ChangeQuery, in place: PastPlace, where isWanted: (@Sendable ([UInt8]) -> Bool)? = nil
    ) async throws -> StoredChanges {
        try await reading(place) {
            try await PastChanges(session: $0).page(query, where: isWanted)
        }
    }

    /// Reads all wanted keys of some ranges at a point, unless those that exist then have more than `limit` bytes.
    ///
    /// `keeping` returns what is kept of a wanted key; only that counts for the limit.
    package func content(
        of ranges: [KeyRange], at point: PastPoint, in place: PastPlace, limit: Int,
        where isWanted: @escaping @Sendable ([UInt8]) -> Bool,
        keeping: @escaping @Sendable (KeyValue) -> KeyValue? = { $0 }
    ) async throws -> PastContent {
        try await reading(place) {
            try await PastListing(session: $0).content(
                of: ranges, at: point, limit: limit, where: isWanted, keeping: keeping)
        }
    }

    // MARK: Turns

    private func reading<Answer: Sendable>(
        _ place: PastPlace, _ read: @escaping @concurrent @Sendable (PastSession) async throws -> Answer
    ) async throws -> Answer {
        let namespace = place.cluster.namespace
        guard await turns.wait(namespace) else {
            throw KeyReadingError(.busy, "too many requests of namespace \"\(namespace)\" wait to read backups")
        }
        defer { turns.release(namespace) }
        let name = "\(place.cluster) in \(place.reader.storage.location)"
        return try await BlockingTask.run {
            let session = PastSession(
                place, self.take(name) ?? PastMemory(reader: place.reader), scratch: self.scratch,
                budget: self.limits.window)
            let result: Result<Answer, any Error>
            do {
                result = .success(try await Self.passingDamage(session, read))
            } catch {
                // Retention may have deleted what the listing names.
                if error is ArchiveError { session.memory.listed = nil }
                result = .failure(error)
            }
            // The next request must see the objects that this one has passed by.
            if session.memory.reader.catalog.hasFaults { session.memory.listed = nil }
            await session.finish()
            self.keep(session.memory, as: name)
            return try result.get()
        }
    }

    /// Reads again without a bad backup or segment, because other objects may give the same state.
    @concurrent private static func passingDamage<Answer: Sendable>(
        _ session: PastSession, _ read: @concurrent @Sendable (PastSession) async throws -> Answer
    ) async throws -> Answer {
        for _ in 1..<mostAttempts {
            do {
                return try await read(session)
            } catch let error as ArchiveError {
                try session.passBy(error)
            }
        }
        return try await read(session)
    }

    private func take(_ name: String) -> PastMemory? {
        state.withLock { state in
            state.busy += 1
            let own = state.idle.firstIndex { $0.name == name }.map { state.idle.remove(at: $0) }
            own?.expiry.cancel()
            while !state.idle.isEmpty, state.idle.count + state.busy > Self.places {
                state.idle.removeFirst().expiry.cancel()
            }
            return own?.memory
        }
    }

    private func keep(_ memory: PastMemory, as name: String) {
        state.withLock { state in
            state.busy -= 1
            let expiry = Task { [weak self, idle = limits.idle] in
                // A cancelled sleep means that the memory was taken or dropped.
                try? await Task.sleep(for: idle)
                self?.state.withLock { state in state.idle.removeAll { $0.name == name && !Task.isCancelled } }
            }
            state.idle.append((name, memory, expiry))
        }
    }
}
