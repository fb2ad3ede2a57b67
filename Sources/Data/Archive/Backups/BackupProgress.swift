import Synchronization

public struct BackupProgress: Sendable, Equatable {
    /// The current step of a backup.
    public enum Phase: String, Sendable {
        /// Bytes arrive and are hashed, compressed and encrypted.
        case receiving
        /// The file is verified and its figures are read.
        case verifying
        /// The file is published, then its manifest.
        case publishing
    }

    public var phase: Phase
    /// The number of received bytes.
    public var received: Int
    /// The expected number of bytes, as far as the member reported it.
    public var expected: Int
}

/// The time of the last progress, shared by the task that receives and the task that detects a stall.
final class ProgressMeter: Sendable {
    /// nil during a pause.
    private let last: Mutex<ContinuousClock.Instant?> = Mutex(.now)
    private let received: Atomic<Int> = Atomic(0)

    var byteCount: Int { received.load(ordering: .relaxed) }

    func advance(by byteCount: Int) {
        received.add(byteCount, ordering: .relaxed)
        last.withLock { $0 = .now }
    }

    /// Runs a wait that is not the fault of the sender.
    func pause(during wait: () async throws -> Void) async rethrows {
        last.withLock { $0 = nil }
        defer { advance(by: 0) }
        try await wait()
    }

    /// Runs `receive`, but ends it when it makes no progress for `patience`.
    ///
    /// - Throws: The error of `stalled` without progress; otherwise the errors of `receive`.
    func watch<Result: Sendable>(
        _ patience: Duration, _ receive: @escaping @Sendable () async throws -> Result,
        stalled: () -> ArchiveError
    ) async throws -> Result {
        try await withThrowingTaskGroup(of: Result?.self) { group in
            group.addTask { try await receive() }
            group.addTask {
                try await self.waitForStall(patience)
                return nil
            }
            defer { group.cancelAll() }
            guard let first = try await group.next(), let result = first else { throw stalled() }
            return result
        }
    }

    /// Returns when no progress was made for `patience`.
    ///
    /// Otherwise it runs until it is cancelled.
    private func waitForStall(_ patience: Duration) async throws {
        while true {
            let deadline = last.withLock { $0 ?? .now } + patience
            if ContinuousClock.now >= deadline { return }
            try await Task.sleep(until: deadline, clock: .continuous)
        }
    }
}
