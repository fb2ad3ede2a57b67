import Etcd
import Testing

@testable import Replication

struct ReplayPaceTests {
    /// Replays revisions into a destination that takes `run` transactions in order and rejects the rest of the group.
    ///
    /// Returns the size of each group.
    private static func groups(_ window: inout ReplayWindow, revisions: Int64, run: Int) -> [Int] {
        let last = window.acknowledged + revisions
        for revision in window.acknowledged + 1...last {
            window.prepare(ReplayWindow.Item(revision: revision, seenAt: 0, bytes: [], barrier: 0))
        }
        var (sizes, sent, inOrder) = ([Int](), 0, 0)
        while window.acknowledged < last {
            let count = window.take(firstNumber: sent).count
            let good = min(count, max(1, run - inOrder))
            for number in sent..<sent + count {
                let next = window.acknowledged + 1
                #expect(window.note(number, number - sent < good ? .applied(next) : .refused(next - 1)) == nil)
            }
            inOrder = good < count ? 0 : inOrder + good
            sizes.append(count)
            sent += count
        }
        return sizes
    }

    @Test("A destination that keeps the order gets full windows")
    func inOrder() {
        var window = ReplayWindow(width: 128, acknowledged: 1)
        #expect(Self.groups(&window, revisions: 512, run: .max) == [128, 128, 128, 128])
    }

    @Test(
        "A destination that mixes transactions gets few of them twice, and full windows when it stops",
        arguments: [2, 10])
    func mixed(run: Int) {
        var window = ReplayWindow(width: 128, acknowledged: 1)
        _ = Self.groups(&window, revisions: 1000, run: run)
        #expect(window.repeats < 2500)
        #expect(Self.groups(&window, revisions: 512, run: .max).contains(128))
    }
}
