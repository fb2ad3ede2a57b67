@testable import Client
import Model
import Testing

struct InspectionDescriptionTests {
    @Test("The description of a checkup has its checks, what fills the database, and the most written prefixes")
    func checkup() throws {
        let inspection = ReportFixtures.inspection(.checkup) {
            $0.status.checks = [CheckResult(name: "requests", verdict: .healthy, message: "0 of 900 requests failed")]
            var keyspace = KeyspaceReport()
            var pods = KeyspacePrefix()
            (pods.prefix, pods.keys) = ("/registry/pods/", 4003)
            (keyspace.source, keyspace.prefixes) = ("orders-1", [pods])
            var shop = KeyspaceNamespace()
            (shop.name, shop.keys, shop.listRequests) = ("shop", 4003, 9)
            (shop.largestList, shop.largestListBytes) = ("/registry/pods/shop/", .mebibytes(12))
            keyspace.namespaceTotals = [shop]
            $0.status.keyspace = keyspace
            var (busy, silent) = (MemberConnections(), MemberConnections())
            (busy.member, busy.connections, busy.addresses) = ("orders-0", 50, 4)
            busy.clients = [ClientConnections(address: "10.0.0.7", connections: 42)]
            (silent.member, silent.message) = ("orders-1", "no answer")
            $0.status.connections = [busy, silent]
            var leases = WrittenPrefix()
            (leases.prefix, leases.writes) = ("/registry/leases/", 150)
            var writes = WriteReport()
            (writes.time, writes.source, writes.duration) = (ReportFixtures.now, "orders-2", .seconds(10))
            (writes.writes, writes.prefixes) = (200, [leases])
            $0.status.writes = writes
        }
        let description = RecordDescription(
            kind: EtcdInspection.kind, now: ReportFixtures.now, paint: Paint(isEnabled: false))
        let lines = try description.lines(inspection.document)
        for part in [
            "  requests   Healthy   0 of 900 requests failed", "Keyspace", "  Read from orders-1 at ", "Most written",
            "  200 writes in 10.0s, seen by orders-2 at 2027-01-15T08:00:00Z",
        ] {
            #expect(lines.contains { $0.hasPrefix(part) }, "\(part) is missing in:\n\(lines.joined(separator: "\n"))")
        }
        let rows = lines.map { $0.split(separator: " ").joined(separator: " ") }
        for row in [
            "shop 4003 0 B - 0 B 9 12 MiB in /registry/pods/shop/", "orders-0 50 (all)", "42 10.0.0.7", "8 (3 more)",
            "orders-1 ? unknown: no answer",
        ] {
            #expect(rows.contains(row), "\(row) is missing in:\n\(rows.joined(separator: "\n"))")
        }
        #expect(lines.contains { $0.contains("/registry/pods/") && $0.contains("4003") })
        #expect(lines.contains { $0.contains("/registry/leases/") && $0.contains("15") && $0.contains("75 %") })
    }

    @Test("Other inspections have none of these parts")
    func health() throws {
        let description = RecordDescription(
            kind: EtcdInspection.kind, now: ReportFixtures.now, paint: Paint(isEnabled: false))
        let lines = try description.lines(ReportFixtures.inspection(.health).document)
        #expect(!lines.contains("Checks") && !lines.contains("Keyspace") && !lines.contains("Most written"))
    }
}
