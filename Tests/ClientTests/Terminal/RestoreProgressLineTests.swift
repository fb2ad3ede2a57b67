import Model
import Synchronization
import Testing

@testable import Client

/// The progress of restores and migrations on standard error.
struct RestoreProgressLineTests {
    private func shown(_ body: (inout RestoreProgressLine) throws -> Void) throws -> String {
        let written = Mutex("")
        var line = RestoreProgressLine(
            console: Console(
                output: { (_) throws(Console.OutputClosed) in },
                errors: { (text) throws(Console.OutputClosed) in written.withLock { $0 += text } }))
        try body(&line)
        return written.withLock { $0 }
    }

    @Test(
        "A progress outside of 0 to 100 percent is shown as the nearest limit",
        arguments: [(-1, 0, 0), (0, 0, 0), (50, 50, 15), (100, 100, 30), (101, 100, 30), (.max, 100, 30)]
            as [(Int64, Int, Int)])
    func limits(progress: Int64, percent: Int, full: Int) throws {
        let text = try shown { try $0.show("Fetching", progress, "x") }
        #expect(text.contains(" \(percent)%: x") && text.count { $0 == "#" } == full, "\(text)")
    }

    @Test("A step without a message ends with its progress")
    func withoutMessage() throws {
        #expect(try shown { try $0.show("Fetching", 0, "") }.hasSuffix("] 0%\n"))
    }

    @Test("A migration without a message has a text")
    func empty() throws {
        #expect(try !shown { try $0.show(EtcdMigrationStatus()) }.contains("%: \n"))
    }
}
