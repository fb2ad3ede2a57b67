import Glibc
import Synchronization

@testable import Archive

/// The progress reports of a backup.
final class Reports: Sendable {
    private let reports = Mutex<[BackupProgress]>([])

    var all: [BackupProgress] { reports.withLock { $0 } }

    func add(_ report: BackupProgress) {
        reports.withLock { $0.append(report) }
    }
}

/// Stops a backup in the middle of its bytes until the test has changed the member.
final class Disturbance: Sendable {
    private let state = Mutex((isDue: false, isDone: false))

    /// Whether the backup has reached the middle and waits.
    var isDue: Bool { state.withLock { $0.isDue } }

    /// Continues the backup.
    func letGo() {
        state.withLock { $0.isDone = true }
    }

    /// Blocks the thread of the backup.
    ///
    /// The progress report calls it.
    func wait() {
        state.withLock { $0.isDue = true }
        while !state.withLock({ $0.isDone }) { usleep(1000) }
    }
}
