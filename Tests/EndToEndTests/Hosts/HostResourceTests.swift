import Model
import TestSupport
import Testing

/// What a machine runs out of is reported before its members end.
@Suite(.timeLimit(.minutes(10)), .enabled(if: SmallDisk.isPossible, "run as root, to mount"))
struct HostResourceTests {
    private static func manifest(_ check: String = "") -> String {
        ControllerFixture.manifest(
            "orders", size: 1, more: "  inspections: {checkup: {interval: 10s, checks: {host: {\(check)}}}}")
    }

    @Test("Little disk space and little memory of the machine are found, and both findings end with their cause")
    func resources() async throws {
        try await SmallDisk.with(kibibytes: 3 << 20) { disk in
            try await ControllerFixture.run(on: disk) { fixture, _ in
                func codes() async throws -> Set<String>? {
                    guard let status = try await fixture.record(EtcdInspection.self, "orders-checkup")?.status,
                        status.checks.contains(where: { $0.name == "host" && $0.verdict != .unknown })
                    else { return nil }
                    return Set(status.findings.map(\.code.rawValue)).intersection(["HostDiskFull", "HostMemoryShort"])
                }
                func expect(_ expected: Set<String>, _ what: String) async throws {
                    try await eventually("\(what)", timeout: .seconds(120)) { try await codes() == expected }
                }
                try await fixture.apply(Self.manifest())
                try await fixture.waitForCluster("orders")
                try await expect([], "a machine with free space is silent")

                // The limit is 1 GiB.
                try await SmallDisk.resize(disk, mebibytes: 900)
                try await expect(["HostDiskFull"], "little disk space is found")
                let report = try await fixture.succeed("report")
                #expect(report.contains("the disk of local has"), "\(report)")
                try await SmallDisk.resize(disk, mebibytes: 3072)
                try await expect([], "the finding ends with its cause")

                // No test may use up the memory of a machine, so the limit moves.
                try await fixture.apply(Self.manifest("limits: {memoryMebibytes: 1000000000}"))
                try await expect(["HostMemoryShort"], "little memory is found")
                try await fixture.apply(Self.manifest())
                try await expect([], "the finding ends with its cause")
            }
        }
    }
}
