import Glibc
import Model
import TestSupport
import Testing
import Threads

@testable import Store

/// Kills a writing process at random moments, and checks the store that it leaves.
@Suite(.timeLimit(.minutes(10)))
struct KillTests {
    private let scratch = ScratchDirectory()

    @Test("After a kill at any moment every acknowledged write is stored, and log and records agree")
    func kill() async throws {
        let directory = try scratch.path
        var total = 0
        for round in 0..<Soak.rounds(8, long: 32) {
            let name = "round\(round)"
            // Each new process would draw the same numbers.
            let delay = TestSeed.draw(0...30_000)
            let records = round % 4 == 0 ? -1 : TestSeed.draw(Soak.rounds(5, long: 0)...10)
            await #expect(processExitsWith: .signal(SIGKILL)) {
                [
                    directory = directory as String, name = name as String, delay = delay as Int,
                    records = records as Int
                ] in
                try await Writer(directory: directory, name: name).run(killedAfter: records, .microseconds(delay))
            }
            let store = try await scratch.open()
            let acknowledged = try readAcknowledgements(directory, name)
            total += acknowledged.count
            try await verify(store, acknowledged, name)
            await store.close()
        }
        #expect(total > 100, "the writers wrote too little for this test")
    }

    /// The revision of each record's last acknowledged write; 0 for a deleted record.
    private func readAcknowledgements(_ directory: String, _ name: String) throws -> [String: Int64] {
        guard access("\(directory)/\(name).log", F_OK) == 0 else { return [:] }
        let text = String(decoding: try readFile("\(directory)/\(name).log"), as: UTF8.self)
        var revisions: [String: Int64] = [:]
        // Each line was written by one write(2), so the file has only complete lines.
        for line in text.split(separator: "\n") {
            let words = line.split(separator: " ")
            let revision: Int64 = try #require(Int64(words[1]))
            revisions[String(words[0])] = revision
        }
        return revisions
    }

    private func verify(_ store: RecordStore, _ acknowledged: [String: Int64], _ round: String) async throws {
        let records = try await store.list(.widgets).records
        let byName = Dictionary(uniqueKeysWithValues: records.map { ($0.id.name, $0) })
        for (name, revision) in acknowledged {
            if revision == 0 {
                #expect(byName[name] == nil, "\(name) exists again")
            } else {
                // The next write may have reached the disk without an acknowledgement: a newer state, or a deletion.
                guard let record = byName[name] else { continue }
                #expect(record.revision >= revision)
            }
        }
        // Each task has at most one write in progress, so at most this many records were deleted without one.
        let missing = acknowledged.filter { $0.value > 0 && byName[$0.key] == nil }
        #expect(missing.count <= Writer.tasks)

        // The log, replayed from its beginning, gives the same records.
        var replayed: [String: Record] = [:]
        let figures = try await store.figures()
        var events = store.watch(.widgets, from: .after(figures.compactedRevision)).makeAsyncIterator()
        let last = try await store.create(Widget("\(round)-end"))
        while let event = try await events.next() {
            switch event {
            case .added(let record), .modified(let record, _): replayed[record.id.name] = record
            case .deleted(let record): replayed[record.id.name] = nil
            case .complete, .bookmark: break
            }
            if case .added(let record) = event, record.revision == last.revision { break }
        }
        replayed["\(round)-end"] = nil
        if figures.compactedRevision == 0 { #expect(replayed == byName) }
        for (name, record) in replayed { #expect(byName[name] == record) }
    }
}

/// The process that is killed: its tasks create, change and delete records, and log every acknowledged write.
private struct Writer {
    static let tasks = 8
    let directory: String
    let name: String

    /// The delay begins when the first task has written so many records; with -1, before the store is opened.
    func run(killedAfter records: Int, _ delay: Duration) async throws {
        let options = StoreOptions(directory: directory, kinds: [Namespace.kind, Widget.kind])
        let log = open("\(directory)/\(name).log", O_WRONLY | O_CREAT | O_APPEND, 0o600)
        if records < 0 { scheduleKill(after: delay) }
        let store = try await RecordStore.open(options)
        try await withThrowingDiscardingTaskGroup { group in
            for task in 0..<Self.tasks {
                group.addTask {
                    for number in 0... {
                        if task == 0, number == records { scheduleKill(after: delay) }
                        var widget = try await store.create(Widget("\(name)-\(task)-\(number)"))
                        note(widget.metadata.name, widget.revision, in: log)
                        widget.status.phase = "Good"
                        widget = try await store.updateStatus(widget)
                        note(widget.metadata.name, widget.revision, in: log)
                        guard number % 3 == 0 else { continue }
                        try await store.delete(widget)
                        note(widget.metadata.name, 0, in: log)
                    }
                }
            }
        }
    }

    private func note(_ name: String, _ revision: Int64, in log: Int32) {
        let line = Array("\(name) \(revision)\n".utf8)
        _ = write(log, line, line.count)
    }

    /// Starts a thread that kills this process.
    private func scheduleKill(after delay: Duration) {
        let microseconds = UInt32(max(0, delay / .microseconds(1)))
        DetachedThread.start {
            usleep(microseconds)
            kill(getpid(), SIGKILL)
        }
    }
}
