import System
import Testing

@testable import Etcd

@Suite(.timeLimit(.minutes(5)))
struct SnapshotRegisterTests {
    typealias Purpose = SnapshotRegister.Purpose

    @Test(
        "Work waits beside an open snapshot or a defragmentation, and begins when that has ended",
        arguments: [
            (.scheduled, .defragmentation, "a", true), (.awaited, .defragmentation, "a", true),
            (.defragmentation, .awaited, "a", true), (.awaited, .needed, "a", true), (.needed, .scheduled, "b", true),
            (.scheduled, .awaited, "a", false), (.needed, .defragmentation, "b", false),
            (.awaited, .needed, "b", false),
        ] as [(Purpose, Purpose, String, Bool)])
    func turns(open: Purpose, next: Purpose, member: String, waits: Bool) async throws {
        let register = SnapshotRegister(limit: 1)
        let first = register.turn(open, at: "a")
        try await first.wait()
        let second = register.turn(next, at: member)
        let began: Void? = try await withTimeLimit(waits ? .milliseconds(100) : .seconds(60)) {
            try await second.wait()
        }
        #expect((began == nil) == waits)
        #expect(first.isPressed == (waits && next != .scheduled))
        first.end()
        try await second.wait()
    }

    @Test("A turn that is released ends")
    func released() async throws {
        let register = SnapshotRegister(limit: 1)
        try await register.turn(.needed, at: "a").wait()
        #expect(register.hasRoom)
    }

    @Test("A read slows down while syncs are slow, speeds up while they are not, and is delayed within its bounds")
    func pace() {
        var syncs = ReadingPace.Syncs(count: 1000, seconds: 1)
        var pace = ReadingPace(before: syncs)
        let rates = [(50, 0.5), (50, 0.5), (50, 0.05), (0, 0)].map { (count: Double, seconds: Double) in
            syncs = ReadingPace.Syncs(count: syncs.count + count, seconds: syncs.seconds + seconds)
            pace.note(syncs)
            return Int(pace.rate.rounded()) >> 20
        }
        #expect(rates == [10, 10, 11, 44])
        #expect(pace.pause(after: 1 << 20, in: .seconds(1)) == .zero)
        #expect((0..<100).map { _ in pace.pause(after: 1 << 30, in: .zero) }.reduce(.zero, +) == .seconds(300))
    }
}
