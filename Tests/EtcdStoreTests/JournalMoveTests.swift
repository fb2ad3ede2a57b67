import Model
import Store
import TestSupport
import Testing

@testable import EtcdStore

@Suite(.timeLimit(.minutes(5)))
struct JournalMoveTests {
    @Test("The history moves into etcd and back, reaches a new controller, and counts as no record")
    func move() async throws {
        let directory = try TemporaryDirectory("journal-move")
        let now = Timestamp.now.wholeSeconds
        let period = TimeSpan(now - .seconds(60), now + .seconds(60))
        func incidents(until end: Timestamp?) -> [JournalWrite] {
            let incident = Incident(.memberSilent, .warning, "no answer", start: now, end: end)
            return (0..<80).map {
                JournalWrite(JournalSubject(namespace: "default", name: "c\($0)"), .incident(incident))
            }
        }
        try await EtcdCase.withLog { log, _ in
            let options = EtcdCase.options(directory.file("a"))
            let file = try await EtcdCase.open(options.directory, nil)
            try await file.record(incidents(until: nil))
            await file.close()
            #expect(try await RecordStore.move(options, to: log).records == 1)

            let key = options.directory + "/keys/records.key"
            let first = try await EtcdCase.open(options.directory, log)
            let second = try await EtcdCase.open(directory.file("b"), log, key: key)
            #expect(try await second.openIncidents().count == 80)
            try await second.record(incidents(until: now + .seconds(5)))
            try await first.reach(second.revision)
            let expected = try await second.journals(during: period)
            #expect(expected.journals.flatMap(\.incidents).compactMap(\.end).count == 80)
            for store in [first, second] { await store.close() }

            #expect(try await RecordStore.move(options, from: log).records == 1)
            let alone = try await EtcdCase.open(options.directory, nil)
            #expect(try await alone.journals(during: period) == expected)
            #expect(try await alone.openIncidents().isEmpty)
            await alone.close()
        }
    }
}
