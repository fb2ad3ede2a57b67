import Model
import TestSupport
import Testing

struct ReleasedRecordTests {
    @Test("The records from a store of 3bdc4189 open after their conversion, with the same specs and facts")
    func converted() throws {
        let text = try #require(readTextFile("\(Project.root)/Tests/Fixtures/Released/data/3bdc4189-records.jsonl"))
        let stored = try text.split(separator: "\n").map { try Value(json: String($0)) }
        let records = stored.map { RecordFormat.converted($0) }
        #expect(records.map { $0["spec"] } == stored.map { $0["spec"] })
        #expect(records.allSatisfy { RecordFormat.converted($0) == $0 })
        func all<Object: Resource>(_: Object.Type) throws -> [Object] {
            try records.filter { $0["kind"]?.string == Object.kind.name }.map { try Object(document: $0) }
        }
        #expect(try all(EtcdCluster.self).map(\.status.phase) == [.running, .standby])
        #expect(try all(EtcdMigration.self).map(\.status.phase) == [.completed])
        #expect(try all(EtcdBackup.self).map(\.exactFinishTime) == [Timestamp("2027-01-08T14:17:03.928Z")])
        let gateway = try #require(try all(EtcdGateway.self).first)
        #expect(gateway.status.served.count == 2 && gateway.route?.cause == .migration("orders-to-copy"))
    }
}
