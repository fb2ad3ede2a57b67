import Model
import Testing

/// The fields for limits, tuning and storage.
struct ResourceFieldsTests {
    private func spec(_ fields: String, version: String = "3.5.30") throws -> EtcdClusterSpec {
        let text = #"{"metadata":{"name":"a","namespace":"b"},"spec":{"version":"\#(version)",\#(fields)}}"#
        return try EtcdCluster(document: try Value(json: text)).spec
    }

    @Test(
        "Cores are read as Kubernetes writes them",
        arguments: [
            ("2", "2"), ("0.5", "500m"), ("1500m", "1500m"), ("2000m", "2"), ("0.1", "100m"), ("0.5m", nil), ("", nil),
            ("m", nil), ("-1", nil), ("1e3", nil), ("2Gi", nil), ("99999999999999999999", nil),
        ] as [(String, String?)])
    func cores(text: String, written: String?) {
        #expect(CPUCount(text)?.description == written)
    }

    @Test(
        "A spec that no member could run with is refused at its field",
        arguments: [
            (#""resources":{"cpu":0.5,"memory":"1Gi"}"#, nil),
            (#""resources":{"cpu":"10m"}"#, "spec.resources.cpu"),
            (#""resources":{"memory":512}"#, "spec.resources.memory"),
            (#""resources":{"memory":"8000Pi"}"#, "spec.resources.memory"),
            (#""tuning":{"heartbeatInterval":"300ms"}"#, "spec.tuning.heartbeatInterval"),
            (#""tuning":{"heartbeatInterval":"300ms"},"args":{"election-timeout":"1500"}"#, nil),
            (#""tuning":{"electionTimeout":"1s"},"args":{"heartbeat-interval":"250"}"#, "spec.tuning.electionTimeout"),
            (#""tuning":{"heartbeatInterval":"10.5ms"}"#, "spec.tuning.heartbeatInterval"),
            (#""tuning":{"batchLimit":5},"args":{"backend-batch-limit":"5"}"#, "spec.args"),
            (#""tuning":{"freelist":"Map"},"args":{"experimental-backend-bbolt-freelist-type":"map"}"#, "spec.args"),
            (#""args":{"heartbeat-interval":"900"}"#, nil),
            (#""storage":{"walPath":"/mnt/wal/"}"#, nil),
            (#""storage":{"walPath":"wal"}"#, "spec.storage.walPath"),
            (#""storage":{"walPath":"/mnt/../etc"}"#, "spec.storage.walPath"),
            (#""storage":{"walPath":"/var/tmp/"}"#, "spec.storage.walPath"),
            (#""storage":{"medium":"Memory"}"#, "spec.storage.medium"),
            (#""storage":{"medium":"Memory","acceptDataLoss":true}"#, nil),
            (#""storage":{"medium":"Memory"},"backup":{"interval":"1h"}"#, nil),
            (#""storage":{"medium":"Memory","acceptDataLoss":true,"walPath":"/w"}"#, "spec.storage.walPath"),
        ] as [(String, String?)])
    func refusals(fields: String, field: String?) throws {
        let text = #"{"metadata":{"name":"a","namespace":"b"},"spec":{"version":"3.5.30",\#(fields)}}"#
        var problems: [FieldProblem] = []
        do {
            problems = try EtcdCluster(document: try Value(json: text)).validate()
        } catch let error as InvalidRecord {
            problems = error.problems
        }
        #expect(problems.map { $0.description.hasPrefix(field ?? "") } == (field == nil ? [] : [true]), "\(problems)")
    }

    @Test("Each version gets the names that it knows")
    func flags() throws {
        let tuning = try #require(
            try spec(#""tuning":{"compactionBatchLimit":500,"compactionPause":"20ms","freelist":"Map"}"#).tuning)
        let (limit, pause, list) = (
            "compaction-batch-limit", "compaction-sleep-interval", "backend-bbolt-freelist-type"
        )
        #expect(tuning.flags(for: "3.4.23") == ["experimental-\(limit)": "500", "experimental-\(list)": "map"])
        #expect(tuning.flags(for: "3.5.15") == ["experimental-\(limit)": "500", list: "map"])
        #expect(
            tuning.flags(for: "3.5.16") == [
                "experimental-\(limit)": "500", "experimental-\(pause)": "20ms", list: "map",
            ])
        #expect(tuning.flags(for: "3.6.0") == [limit: "500", pause: "20ms", list: "map"])
        var cluster = EtcdCluster()
        (cluster.spec.version, cluster.spec.tuning) = ("3.5.15", tuning)
        #expect(cluster.validate().map(\.description).joined().contains("3.5.16 or later"))
    }

    @Test("A copy gets limits and tuning that fit its own flags, and stays on its own disk")
    func inheritance() throws {
        let source = try spec(
            #""resources":{"memory":"1Gi"},"tuning":{"batchLimit":5},"args":{"election-timeout":"2000"},"#
                + #""storage":{"medium":"Memory","acceptDataLoss":true}"#)
        func copy(_ fields: String) throws -> EtcdClusterSpec {
            var copy = try spec(fields)
            Inheritance.fill(&copy, from: source, without: [])
            return copy
        }
        let plain = try copy(#""size":3"#)
        #expect(plain.resources == source.resources && plain.tuning == source.tuning && plain.args == source.args)
        #expect(plain.storage == ClusterStorage())
        #expect(try copy(#""args":{"backend-batch-limit":"9"}"#).tuning == nil)
        #expect(try copy(#""tuning":{"electionTimeout":"3s"}"#).args.isEmpty)
    }
}
