import Model
import System
import TestSupport
import Testing

@testable import Controller

struct IdleTimesTests {
    @Test("A promised time is written without waiting for others, so that a crash does not take it back")
    func prompt() async throws {
        let directory = try TemporaryDirectory("idle")
        let (times, time) = (IdleTimes(in: directory.path), Timestamp.now.wholeSeconds)
        let running = Task { await times.run() }
        defer { running.cancel() }
        for log in ["a", "b"] {
            times.note(7, at: time, in: log)
            try await eventually("the time of \(log) is written", timeout: .seconds(9)) {
                IdleTimes(in: directory.path).time(beforeChangesAfter: 7, in: log) == time
            }
        }
    }

    @Test("The next process knows the time for this revision and later ones, unless the clock was set back")
    func restart() async throws {
        let directory = try TemporaryDirectory("idle")
        defer { withExtendedLifetime(directory) {} }
        let (former, time) = (IdleTimes(in: directory.path), Timestamp.now.wholeSeconds)
        former.note(7, at: time, in: "a")
        former.note(7, at: time + .seconds(3600), in: "ahead")
        try await former.write()
        let next = IdleTimes(in: directory.path)
        #expect([6, 7, 8].map { next.time(beforeChangesAfter: $0, in: "a") } == [nil, time, time])
        #expect(["ahead", "other"].allSatisfy { next.time(beforeChangesAfter: 7, in: $0) == nil })
    }

    @Test(
        "Only format 1 is read, and a damaged line gives no time",
        arguments: [
            ("idle-times 1\nb x\na 7 1000\n", true), ("idle-times 2\na 7 1000\n", false), ("", false),
            ("idle-times 1\na 7", false), ("idle-times 1\na 7 9223372036854775807\n", false),
        ])
    func format(text: String, isKnown: Bool) throws {
        let directory = try TemporaryDirectory("idle")
        defer { withExtendedLifetime(directory) {} }
        try File.replace(directory.file("idle-times"), with: Array(text.utf8))
        let time = IdleTimes(in: directory.path).time(beforeChangesAfter: 7, in: "a")
        #expect(time == (isKnown ? Timestamp(secondsSinceEpoch: 1000) : nil))
    }
}
