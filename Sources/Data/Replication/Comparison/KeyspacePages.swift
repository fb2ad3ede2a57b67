internal import Etcd
import Threads

/// The pages of one side, which are read ahead of the other side.
typealias KeyspacePages = BoundedChannel<RangePage>

extension BoundedChannel where Element == RangePage {
    /// Reads a range at one revision and passes its pages to `body`.
    ///
    /// Errors use `subject` as the name of the side.
    static func withPages<Result>(
        of endpoints: EtcdEndpoints, _ subject: String, _ range: KeyRange, at revision: Int64,
        _ options: KeyspaceReader.Options, _ body: (KeyspacePages) async throws -> Result
    ) async throws -> Result {
        let pages = KeyspacePages(capacity: 1)
        return try await withTaskCancellationHandler {
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    do {
                        let reader = KeyspaceReader(endpoints, range, revision: revision, options: options)
                        try await reader.forEachPage { try await pages.send($0) }
                        pages.finish()
                    } catch let error as EtcdError {
                        pages.fail(ReplicationError(error, subject))
                    } catch {
                        pages.fail(error)
                    }
                }
                defer {
                    pages.fail(CancellationError())
                    group.cancelAll()
                }
                return try await body(pages)
            }
        } onCancel: {
            pages.fail(CancellationError())
        }
    }
}
