import Glibc
import Model
import Store
import TestSupport
import Testing

@testable import EtcdStore

/// Moves of records that did not end, or that meet records of another controller.
@Suite(.timeLimit(.minutes(5)))
struct InterruptedMoveTests {
    /// A log that takes only one commit.
    private struct BrokenLog: MovableLog {
        let log: EtcdCommitLog
        var name: String { log.name }

        func identity() async throws(CommitLogError) -> LogIdentity? { try await log.identity() }
        func start(_ identity: LogIdentity) async throws(CommitLogError) -> LogIdentity {
            try await log.start(identity)
        }
        func convert() {}
        func head() async throws(CommitLogError) -> Int64 { try await log.head() }
        func append(_ commit: LoggedCommit) async throws(CommitLogError) -> Int64 {
            guard commit.base == 0 else { throw .unreachable(reason: "the connection broke") }
            return try await log.append(commit)
        }
        func page(after former: LogPage?) async throws(CommitLogError) -> LogPage { try await log.page(after: former) }
        func follow(
            after position: Int64, _ receive: @Sendable (LoggedCommit) async -> Bool
        ) async throws(CommitLogError) {
            try await log.follow(after: position, receive)
        }
        func receive(_ number: Int64) async throws(CommitLogError) -> Int64? { try await log.receive(number) }
        func complete(_ identity: LogIdentity) async throws(CommitLogError) { try await log.complete(identity) }
        func retire(_ number: Int64, at revision: Int64) async throws(CommitLogError) {
            try await log.retire(number, at: revision)
        }
        func retirement() async throws(CommitLogError) -> (number: Int64, revision: Int64)? {
            try await log.retirement()
        }
    }

    @Test("Records that were deleted after an interrupted move do not stop the next one")
    func interruption() async throws {
        let directory = try TemporaryDirectory("store-move")
        try await EtcdCase.withLog { log, _ in
            let options = EtcdCase.options(directory.file("a"))
            let file = try await EtcdCase.open(options.directory, nil)
            for index in 0..<150 { try await file.create(EtcdCase.secret("s\(index)")) }
            await file.close()
            await #expect(throws: StoreError.self) { try await RecordStore.move(options, to: BrokenLog(log: log)) }
            #expect(try await log.head() > 0)

            let alone = try await EtcdCase.open(options.directory, nil)
            try await alone.delete(RecordID(of: EtcdCase.secret("s0")))
            let records = try await alone.list(Secret.self)
            await alone.close()
            #expect(try await RecordStore.move(options, to: log).records == 150)
            let shared = try await EtcdCase.open(options.directory, log)
            #expect(try await shared.list(Secret.self) == records)
            await shared.close()
        }
    }

    @Test("Changes of a single controller after a move whose end it did not notice are never lost")
    func unnoticedEnd() async throws {
        let directory = try TemporaryDirectory("store-move")
        try await EtcdCase.withLog { log, _ in
            let options = EtcdCase.options(directory.file("a"))
            /// Creates a Secret in one place of the records.
            func create(_ name: String, in data: String, _ log: EtcdCommitLog?) async throws {
                let store = try await EtcdCase.open(data, log, key: "\(options.directory)/keys/records.key")
                try await store.create(EtcdCase.secret(name))
                await store.close()
            }
            /// Returns to the state before the last step of a move, as if the command had been killed.
            func undoEnd() { #expect(rename("\(options.directory)/view.db", "\(options.directory)/store.db") == 0) }

            try await create("a", in: options.directory, nil)
            _ = try await RecordStore.move(options, to: log)
            undoEnd()
            _ = try await RecordStore.move(options, to: log)
            undoEnd()
            try await create("b", in: options.directory, nil)
            _ = try await RecordStore.move(options, to: log)
            let shared = try await EtcdCase.open(options.directory, log)
            #expect(try await shared.list(Secret.self).map(\.metadata.name) == ["a", "b"])
            await shared.close()

            undoEnd()
            try await create("c", in: options.directory, nil)
            try await create("d", in: directory.file("b"), log)
            let error = await #expect(throws: StoreError.self) { try await RecordStore.move(options, to: log) }
            #expect("\(try #require(error))".contains("both changed"))
        }
    }

    @Test("Records that were moved out of etcd are replaced only by the store that got them")
    func otherStore() async throws {
        let directory = try TemporaryDirectory("store-move")
        try await EtcdCase.withLog { log, _ in
            let (first, second) = (EtcdCase.options(directory.file("a")), EtcdCase.options(directory.file("b")))
            for options in [first, second] {
                let store = try await EtcdCase.open(options.directory, nil)
                try await store.create(EtcdCase.secret("s"))
                await store.close()
            }
            _ = try await RecordStore.move(first, to: log)
            let moved = try await RecordStore.move(first, from: log)
            await #expect(throws: StoreError.self) { try await RecordStore.move(second, to: log) }
            #expect(try await RecordStore.move(first, to: log) == moved)
        }
    }
}
