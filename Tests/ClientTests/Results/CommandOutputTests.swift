@testable import Client
import Model
import Testing

/// What commands write for people and for programs.
struct CommandOutputTests {
    /// What a console writes to standard output and to standard error.
    private func written(_ body: (Console) throws -> Void) throws -> [String] {
        let session = TestSession()
        try body(session.session().console)
        return [session.output, session.errors]
    }

    @Test("Sentences go to standard error if programs read the output", arguments: OutputFormat.allCases)
    func sentences(format: OutputFormat) throws {
        let isForPeople = [.table, .wide].contains(format)
        let stated = try written { try $0.state("done", besides: format) }
        #expect(stated == (isForPeople ? ["done\n", ""] : ["", "done\n"]))
        let record: Value = ["kind": "EtcdBackup", "metadata": ["name": "first"]]
        let shown = try written { try $0.show(record, as: format, or: "done") }
        let text = format == .name ? "etcdbackup/first\n" : isForPeople ? "done\n" : format.text(of: record)
        #expect(shown == [text, ""])
    }

    @Test("Raw lines of all members are those of etcd, without the member's name")
    func rawLogs() {
        let line = #"{"level":"info","msg":"a b"}"#
        #expect(LogText.raw("orders-0 \(line)", hasName: true) == line)
        #expect(LogText.raw(line, hasName: false) == line)
    }

    @Test("A restored cluster is protected again although its protection was removed to delete it")
    func undelete() throws {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders")
        cluster.spec.version = "3.5.9"
        cluster.spec.deletionProtection = false
        var deleted = DeletedCluster()
        (deleted.name, deleted.uid, deleted.record) = ("orders", "u", cluster.document)
        let restored = try UndeleteCommand.record(deleted, named: "again")
        #expect(restored.spec.deletionProtection == nil && restored.spec.version == "3.5.9")
        #expect(restored.metadata.name == "again")
    }
}
