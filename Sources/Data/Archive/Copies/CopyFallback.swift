package import Model
import Threads

/// Reads from the first storage of a cluster, and if that fails, from its copies.
package struct CopyFallback: Sendable {
    /// Opens the storage of a copy, or the first one for nil.
    package typealias Opener = @Sendable (BackupCopyStatus?) async throws -> any BackupStorage

    /// No storage has given an answer.
    package struct Failure: Error, CustomStringConvertible {
        /// The error of the first storage.
        package let first: any Error
        package let copies: [(name: String, error: any Error)]

        /// The errors of the copies, to follow that of the first storage.
        package var notes: String {
            copies.map {
                " (The copy \($0.name) fails too: \(($0.error as? KeyReadingError)?.message ?? "\($0.error)"))"
            }.joined()
        }
        package var description: String { "\(first)\(notes)" }
    }

    /// After this time without an answer, a storage is tried after the others.
    private static let patience: Duration = .seconds(5)

    private let copies: [BackupCopyStatus]
    private let directory: [String]
    private let open: Opener

    /// Creates the fallback to the copies in a record; without one, there is only the first storage.
    package init(of cluster: EtcdCluster?, open: @escaping Opener) {
        (copies, self.open) = (cluster?.backupCopies ?? [], open)
        // No incarnation has this name, so the listing is short.
        directory = cluster.map { [$0.metadata.namespace, $0.metadata.name, "_"] } ?? []
    }

    /// Returns the first answer; `read` gets nil for the first storage.
    ///
    /// - Throws: An error of `read` for which `isFinal` is true, or any of them if there are no copies; else ``Failure``.
    package func read<Answer>(
        isFinal: (any Error) -> Bool = { _ in false }, _ read: (BackupCopyStatus?) async throws -> Answer
    ) async throws -> Answer {
        guard !copies.isEmpty else { return try await read(nil) }
        var line: ArraySlice<(copy: BackupCopyStatus?, wasSilent: Bool)> = [(nil, false)]
        for copy in copies { line.append((copy, false)) }
        var first: (any Error)?
        var others: [(name: String, error: any Error)] = []
        while let (copy, wasSilent) = line.popFirst() {
            if !wasSilent, !line.isEmpty, await !answers(copy) {
                line.append((copy, true))
                continue
            }
            do {
                return try await read(copy)
            } catch  where !Task.isCancelled && !isFinal(error) {
                if let copy { others.append((copy.name, error)) } else { first = error }
            }
        }
        throw Failure(first: first ?? CancellationError(), copies: others)
    }

    /// Checks the revision that the first storage gives as its latest one.
    ///
    /// - Throws: `ArchiveError` if a copy has a later one, which the first storage has lost then.
    package func requireLatest(_ revision: Int64, of cluster: ClusterIncarnation) throws(ArchiveError) {
        guard let copy = copies.first, copy.incarnation == cluster.incarnation, let later = copy.revision,
            later > revision
        else { return }
        throw ArchiveError(
            .notFound, "the first storage", "it ends at revision \(revision), but the copy \(copy.name) at \(later)",
            remedy: "repair the copy, or restore revision \(revision)")
    }

    /// Whether a storage gives a listing or an error in time.
    private func answers(_ copy: BackupCopyStatus?) async -> Bool {
        let (results, result): (AsyncStream<Bool>, AsyncStream<Bool>.Continuation) = AsyncStream.makeStream()
        // A task group would wait for a network file system that blocks.
        let tasks: [Task<Void, Never>] = [
            Task {
                _ = try? await BlockingTask.run { try await open(copy).list(below: try ObjectKey(directory)) }
                result.yield(true)
            },
            Task {
                try? await Task.sleep(for: Self.patience)
                result.yield(false)
            },
        ]
        defer { for task in tasks { task.cancel() } }
        for await isInTime in results { return isInTime }
        return false
    }
}
