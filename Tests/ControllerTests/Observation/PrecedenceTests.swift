import Glibc
import Model
import Plans
import Store
import Telemetry
import TestSupport
import Testing
import Transport

@testable import Controller
@testable import ControllerRuntime

@Suite("Work that goes first", .timeLimit(.minutes(10)))
struct PrecedenceTests {
    @Test("Other work gives way for a moment after a stall of the connections")
    func stalls() async throws {
        try await ControllerParts.run { parts in
            let services = parts.services
            _ = ControllerLoops.components(services, logger: .silent, metrics: MetricsRegistry())
            try await eventually("work gives way") {
                await Task(executorPreference: services.observing.engine.executor) { _ = usleep(400_000) }.value
                return services.backlog.precedes(1)
            }
            try await eventually("work continues") { !services.backlog.precedes(1) }
        }
    }

    @Test("Health and backups precede comparisons and checkups, also while backups wait for their turn")
    func order() async throws {
        try await ControllerParts.run { parts in
            // The loops do not run, so each woken record stays in its queue.
            let services = parts.services
            _ = ControllerLoops.components(services, logger: .silent, metrics: MetricsRegistry())
            for name in ["a-checkup", "a-consistency", "a-health"] {
                services.wakeups.wake(RecordID(EtcdInspection.kind, namespace: "default", name: name))
            }
            services.wakeups.wake(RecordID(EtcdBackup.kind, namespace: "default", name: "a-1"))
            let order = ["health inspections", "backups", "comparisons", "checkups"]
            #expect(services.backlog.lines.map(\.work) == order)

            #expect(!services.backlog.precedes(Precedence.rankOfNew + 1))
            for number in 0..<2000 {
                var backup = EtcdBackup()
                backup.metadata.uid = "\(number)"
                await services.jobs.start("transfer", for: backup) { _ in
                    try await Task.sleep(for: .milliseconds(100))
                    return StoredBackup()
                }
            }
            let board = Task { await services.jobs.run() }
            defer { board.cancel() }
            try await eventually("comparisons give way") { services.backlog.precedes(Precedence.rankOfNew + 1) }
            #expect(!services.backlog.precedes(Precedence.rankOfNew))
            #expect(services.backlog.lines.map(\.work) == order)
        }
    }
}
