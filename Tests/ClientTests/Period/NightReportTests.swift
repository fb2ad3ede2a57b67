import Glibc
import Model
import Report
import TestSupport
import Testing

@testable import Client

/// The report of the night that `Tests/Rigs/Outages/night` has provoked, beside the notes of what that script did.
///
/// With `LODESTONE_REWRITE_REPORTS=1` the test writes the expected text again; read its difference before a commit.
struct NightReportTests {
    private static let path = "\(Project.root)/Tests/Fixtures/Outages/night"

    private func report() throws -> PeriodReport {
        var decoding = Decoding()
        let captured = try Value(json: try #require(readTextFile("\(Self.path).json")))
        return try #require(PeriodReport.decode(captured, &decoding))
    }

    @Test("The report of the night is as it was last read")
    func text() throws {
        let lines = PeriodText(paint: Paint(isEnabled: false).fitted(to: 120)).lines(try report())
        let text = lines.map { $0 + "\n" }.joined()
        if getenv("LODESTONE_REWRITE_REPORTS") != nil { try writeTextFile("\(Self.path).txt", text) }
        #expect(text == readTextFile("\(Self.path).txt"))
    }

    @Test("Each trouble of the night has an entry that begins soon after it, and the dry run has none")
    func entries() throws {
        let entries = try report().entries
        let notes = try #require(readTextFile("\(Self.path).notes")).split(separator: "\n")
        // A difference must be seen twice.
        let table: [(note: String, cluster: String, words: String, seconds: Int, times: Int)] = [
            ("the leader of search", "search", "does not answer in time", 15, 1),
            ("events rejects writes", "events", "rejects all writes", 15, 2),
            ("has a wrong value", "stock", "holds different data", 45, 1),
            ("the bucket of ledger hangs", "ledger", "the server sent nothing", 15, 1),
            ("on-call suspends", "carts", "on-call turned off scheduled backups", 5, 1),
            ("pipeline changes", "ledger", "pipeline changed the flag max-request-bytes", 5, 1),
        ]
        for row in table {
            let times = notes.filter { $0.contains(row.note) }.compactMap { Timestamp(String($0.prefix(20))) }
            let found = entries.filter { $0.cluster == row.cluster && $0.message.contains(row.words) }
            #expect(times.count == row.times && found.count == row.times, "\(row)")
            for (time, entry) in zip(times, found) {
                #expect((time - .seconds(10)...time + .seconds(row.seconds)).contains(entry.time), "\(row)")
            }
        }
        #expect(entries.filter { $0.type == .change }.map(\.user) == ["on-call", "pipeline"])
    }
}
