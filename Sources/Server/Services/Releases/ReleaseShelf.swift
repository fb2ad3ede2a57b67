import ControllerRuntime
import Members
package import Model
import Hosts
package import Store
import System
package import Telemetry
import Threads

/// The release archives on the disk of one controller.
///
/// The records say which releases exist. Every controller, leading or not, copies the archives that it lacks from the
/// others and deletes those without a record.
package struct ReleaseShelf: ReleaseSource, Component {
    /// Reads a piece of an archive from another controller; empty at its end.
    package typealias Other = @Sendable (_ sha256: String, _ offset: Int64) async throws -> [UInt8]

    private static let interval: Duration = .seconds(5)

    package let name: String = "releases"
    private let files: ArchiveFiles
    private let store: RecordStore
    private let others: @Sendable () async -> [Other]
    private let logger: Logger
    /// One piece of work on an archive at a time.
    private let turns: Limiter = Limiter()

    /// Creates the shelf; `others` lists the other controllers that run.
    package init(
        in directory: String, store: RecordStore, logger: Logger,
        others: @escaping @Sendable () async -> [Other] = { [] }
    ) {
        (files, self.store, self.logger, self.others) = (ArchiveFiles(in: directory), store, logger, others)
    }

    // MARK: For the API

    /// The checksums of the archives here.
    package func checksums() throws -> [String] { try files.checksums() }

    /// A piece of an archive: empty at its end, and nil if it is not here.
    package func piece(of sha256: String, from offset: Int64) async throws -> [UInt8]? {
        try await BlockingTask.run { try files.piece(of: sha256, from: offset) }
    }

    /// Stores a piece that a client sends, and returns the number of bytes that have arrived.
    package func receive(_ bytes: [UInt8], at offset: Int64, of sha256: String) async throws -> Int64 {
        try await turns.run(sha256) { try await BlockingTask.run { try files.append(bytes, at: offset, to: sha256) } }
    }

    /// Checks an archive that has arrived, keeps it and creates its record; a refused one leaves nothing behind.
    ///
    /// - Returns: The record, and whether it is new.
    /// - Throws: `ReleaseProblem` if the archive is refused; `NodeError`, `StoreError`.
    package func add(_ sha256: String) async throws -> (release: EtcdRelease, isNew: Bool) {
        try await turns.run(sha256) {
            defer { files.discardDraft(sha256) }
            let spec = try await BlockingTask.run { try files.draft(sha256).unpack(into: try files.workplace(sha256)) }
            let known = try await store.find(EtcdRelease.self, named: spec.name)
            if let known, known.spec.sha256 != sha256 {
                let removal: ShellCommand = "lodestone etcd remove \(spec.version) --architecture \(spec.architecture)"
                throw ReleaseProblem(
                    "etcd \(spec.version) for \(spec.architecture) was added from another archive, with the SHA-256 "
                        + "\(known.spec.sha256); to replace it, first run \(removal)")
            }
            try await BlockingTask.run { try files.keep(sha256) }
            if let known { return (known, false) }
            return (try await store.create(EtcdRelease(spec)), true)
        }
    }

    // MARK: For hosts

    package func releases() async throws -> [EtcdReleaseSpec] {
        try await store.readable(EtcdRelease.self).objects.map(\.spec)
    }

    /// Checks that the intact archive is here, and otherwise copies it from another controller.
    package func require(_ release: EtcdReleaseSpec) async throws {
        let sha256 = release.sha256
        try await turns.run(sha256) {
            do {
                if let archive = files.kept(sha256), try await BlockingTask.run({ try archive.verify() }) > 0 { return }
            } catch let problem as ReleaseProblem {
                logger.warning("The archive of etcd \(release.name) is damaged and is removed: \(problem)")
                try files.remove(sha256)
            }
            for other in await others() where (try? await copy(sha256, from: other)) != nil { return }
            try Task.checkCancellation()
            throw ReleaseProblem("the controller lacks the archive; add it again with `lodestone etcd add`")
        }
    }

    /// A piece of an archive that is here; empty at its end.
    package func piece(of release: EtcdReleaseSpec, from offset: Int64) async throws -> [UInt8] {
        guard let piece = try await piece(of: release.sha256, from: offset) else {
            throw ReleaseProblem("the release was removed")
        }
        return piece
    }

    private func copy(_ sha256: String, from other: Other) async throws {
        // A client may be sending the same archive, and its draft stays if the other controller has none.
        var piece = try await other(sha256, 0)
        files.discardDraft(sha256)
        defer { files.discardDraft(sha256) }
        var position: Int64 = 0
        while !piece.isEmpty {
            position = try await BlockingTask.run { [piece, position] in
                try files.append(piece, at: position, to: sha256)
            }
            piece = try await other(sha256, position)
        }
        try await BlockingTask.run {
            try files.draft(sha256).verify()
            try files.keep(sha256)
        }
    }

    // MARK: Following the records

    /// Follows the records until the task is cancelled.
    package func run() async {
        var lastProblem = ""
        while !Task.isCancelled {
            do {
                try await follow()
                lastProblem = ""
            } catch {
                if "\(error)" != lastProblem, !Task.isCancelled {
                    logger.warning("The archives of etcd do not match their records", ["error": .text("\(error)")])
                }
                lastProblem = "\(error)"
            }
            // Ends early only if the controller stops.
            try? await Task.sleep(for: Self.interval)
        }
    }

    /// Deletes the archives without a record, and copies those that are missing.
    ///
    /// - Throws: `ReleaseProblem` with the releases that no controller has; `NodeError`, `StoreError`.
    package func follow() async throws {
        try files.removeOldDrafts()
        for sha256 in try files.checksums() {
            // In its turn, an archive that is being added has its record.
            try await turns.run(sha256) {
                guard try await !store.list(EtcdRelease.self).contains(where: { $0.spec.sha256 == sha256 }) else {
                    return
                }
                try files.remove(sha256)
            }
        }
        var missing: [String] = []
        for release in try await releases() where files.kept(release.sha256) == nil {
            if (try? await require(release)) == nil { missing.append(release.name) }
        }
        guard missing.isEmpty else {
            throw ReleaseProblem("add these again with `lodestone etcd add`: \(missing.joined(separator: ", "))")
        }
    }
}
