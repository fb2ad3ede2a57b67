import Testing

@testable import Model

struct RecordFormatTests {
    /// Expects that the conversion of a record makes just the changes of a merge patch, and none when it is repeated.
    static func expect(
        _ kind: String, _ json: String, gets patch: String, sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        let stored = try Value(json: json).merging(patch: ["kind": .string(kind)])
        let record = RecordFormat.converted(stored)
        #expect(record == stored.merging(patch: try Value(json: patch)), sourceLocation: sourceLocation)
        #expect(RecordFormat.converted(json: record.jsonBytes) == nil, sourceLocation: sourceLocation)
    }

    @Test(
        "Status moves from annotations into fields",
        arguments: [
            (
                "EtcdBackup", "finished", "2026-01-01T00:00:00.250Z",
                #""exactCompletionTime": "2026-01-01T00:00:00.250Z""#
            ),
            (
                "EtcdGateway", "served", #"{"a": "2026-01-01T00:00:00Z", "b": 1}"#,
                #""served": {"a": "2026-01-01T00:00:00Z"}"#
            ),
            ("EtcdMigration", "avoided-members", "a1,b2", #""avoidedMembers": ["a1", "b2"]"#),
            ("EtcdMigration", "renewed-leases", "1f,20", #""leases": {"renewedIDs": ["1f", "20"]}"#),
            ("EtcdCluster", "inherited-auth", "root", #""inheritedAuthSecret": "root""#),
            (
                "EtcdCluster", "accepted-clusters", #"[{"clusterID": "a", "time": "2026-01-01T00:00:00Z"}, {}]"#,
                #""acceptances": [{"clusterID": "a", "time": "2026-01-01T00:00:00Z"}]"#
            ),
        ])
    func annotations(kind: String, key: String, text: String, field: String) throws {
        let metadata: Value = ["annotations": ["lodestone.dev/\(key)": .string(text)]]
        try Self.expect(
            kind, #"{"metadata": \#(metadata.json), "status": {"leases": {"to": "b"}}}"#,
            gets: #"{"metadata": {"annotations": null}, "status": {\#(field)}}"#)
    }

    @Test(
        "The route of a gateway gets the reason of its cause, also that of a switch under way",
        arguments: [
            ("a user's request", "User"), ("migration move", "Migration"), ("a restore of its data", "Restore"),
            ("a switch that the record had lost", "LostSwitch"), ("migrations are over", nil),
        ] as [(String, String?)])
    func route(cause: String, reason: String?) throws {
        func gateway(_ reason: String?) -> String {
            var route: Value = ["cluster": "next", "cause": .string(cause)]
            route["reason"] = reason.map { Value.string($0) }
            let annotations: Value = ["lodestone.dev/route": .string(route.json)]
            return #"{"metadata": {"annotations": \#(annotations.json)}, "status": {"route": \#(route.json)}}"#
        }
        try Self.expect("EtcdGateway", gateway(nil), gets: gateway(reason))
    }

    @Test(
        "A recovery is marked if the failed restore is that of its approval",
        arguments: [
            ("Recovering", "Failed", "other keys", true), ("Recovering", "Failed", "creating the cluster", false),
            ("Recovering", "Proving", "other keys", false), ("Waiting", "Failed", "other keys", false),
        ])
    func failedRecovery(phase: String, restore: String, message: String, isMarked: Bool) throws {
        try Self.expect(
            "EtcdCluster",
            """
            {"status": {"recovery": {"phase": "\(phase)", "message": "\(message)"},
             "restore": {"phase": "\(restore)", "message": "other keys"}}}
            """, gets: isMarked ? #"{"status": {"recovery": {"restoreFailed": true}}}"# : "{}")
    }

    @Test("Withdrawals and a clock that was set back are named, and other gaps stay")
    func gaps() throws {
        func cluster(_ withdrawn: String, _ setback: String) -> String {
            let faults = """
                {"cause": "\(withdrawn)", "message": "the backup b was doubted"},
                {"cause": "TimesUnknown", "message": "the controller's clock was set back"\(setback)}
                """
            let gap = #"{"cause": "NotRecorded", "message": "no change log has these changes"}"#
            return #"{"status": {"backup": {"maps": [{"faults": [\#(faults)], "gaps": [\#(gap), \#(faults)]}, {}]}}}"#
        }
        try Self.expect(
            "EtcdCluster", cluster("NotRecorded", ""), gets: cluster("Withdrawn", #", "clockSetBack": true"#))
    }

    @Test(
        "A standby has the phase Standby if all its voters were seen working",
        arguments: [
            ("Restoring", "Following", 2, "Standby"), ("Restoring", "Following", 1, "Restoring"),
            ("Restoring", "Proving", 2, "Restoring"), ("Degraded", "Following", 2, "Degraded"),
        ])
    func standby(phase: String, restore: String, ready: Int, expected: String) throws {
        try Self.expect(
            "EtcdCluster",
            """
            {"status": {"phase": "\(phase)", "restore": {"phase": "\(restore)"}, "readyMembers": \(ready),
             "observedTime": "2026-01-01T00:00:00Z", "members": [{}, {}, {"role": "Learner"}, {"joiningFor": "Repair"}]}}
            """, gets: #"{"status": {"phase": "\#(expected)"}}"#)
    }
}
