import Model
import Testing

/// Which risks a cut-over has, by its spec and by what was seen of the source.
struct MigrationRisksTests {
    private func risks(_ spec: String, _ see: (inout SourceSurvey) -> Void = { _ in }) throws -> MigrationRisks {
        var document = try Value(json: "{\(spec)}")
        document["sourceRef"] = ["name": "a"]
        document["destinationRef"] = ["name": "b"]
        var migration = try EtcdMigration(document: [
            "apiVersion": "lodestone.dev/v1alpha1", "kind": "EtcdMigration", "metadata": ["name": "m"],
            "spec": document,
        ])
        migration.applyDefaults()
        var seen = SourceSurvey()
        seen.renewedLeases = 0
        seen.v2Nodes = []
        see(&seen)
        return MigrationRisks(migration.spec, seen: seen)
    }

    private static func part(_ prefix: String, freeze: String = "Alarm") -> String {
        #""method": "Copy", "selection": [{"prefix": "\#(prefix)"}], "#
            + #""cutover": {"source": "Released", "freeze": "\#(freeze)"}"#
    }

    @Test(
        arguments: [
            ("", []), (#""method": "Snapshot""#, []), (#""wayBack": true"#, []),
            (#""method": "Copy""#, [.noWayBack]), (#""method": "V2ToV3""#, [.noWayBack]),
            (#""rollbackWindow": "0s""#, [.noWayBack]),
            (#""cutover": {"source": "Released"}"#, [.sourceWritable, .noWayBack]),
            (#""cutover": {"freeze": "None"}"#, [.sourceWritable]),
            (#""cutover": {"freeze": "Gateway"}"#, [.sourceWritable]),
            (part("/app/"), [.sourceWritable]), (part("/app/", freeze: "None"), []),
            (part("/registry/events/"), []), (part("/registry/events"), []), (part("/app/events/"), [.sourceWritable]),
        ] as [(String, [MigrationRiskType])])
    func bySpec(spec: String, expected: [MigrationRiskType]) throws {
        #expect(try risks(spec).all.map(\.type) == expected)
    }

    @Test func byWhatWasSeen() throws {
        #expect(try risks("") { $0.renewedLeases = 2 }.all.map(\.type) == [.leasesWithoutGateway])
        #expect(try risks("") { $0.v2Nodes = ["/service"] }.all.map(\.type) == [.dataNotMoved])
        #expect(try risks("") { $0.lacksRoom = true }.all.map(\.type) == [.noWayBack])
        #expect(
            try risks(#""method": "Copy""#) { $0.hasOwnUsers = true }.all.map(\.type) == [.dataNotMoved, .noWayBack])
        #expect(try risks(Self.part("/app/", freeze: "None")) { $0.v2Nodes = ["/service"] }.all.isEmpty)
    }

    @Test("What is not known yet delays the cut-over, unless its risk is accepted or cannot apply")
    func questions() throws {
        #expect(try risks("").openQuestion == nil)
        #expect(try risks("") { $0.v2Nodes = nil }.openQuestion == "whether a has v2 keys")
        #expect(try risks("") { $0.renewedLeases = nil }.openQuestion == "whether clients renew leases at a")
        #expect(try risks(#""acceptedRisks": ["DataNotMoved"]"#) { $0.v2Nodes = nil }.openQuestion == nil)
        #expect(try risks(Self.part("/registry/events/")) { $0 = SourceSurvey() }.openQuestion == nil)
    }
}
