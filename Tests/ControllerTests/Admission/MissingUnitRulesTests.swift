import Admission
import Model
import Testing

struct MissingUnitRulesTests {
    @Test(
        "An amount without its unit is refused with the likely one, unless the stored record has it",
        arguments: [
            ("storage", ["quota": 8], "8Gi"), ("storage", ["quota": "2048"], "2048Mi"),
            ("storage", ["quota": 8_589_934_592], nil), ("storage", ["quota": "4Mi"], nil),
            ("autopilot", ["maxQuota": 16], "16Gi"), ("resources", ["cpu": 500], "500m"),
            ("resources", ["cpu": 16], nil), ("maintenance", ["defragmentation": ["freeSize": 100]], "100Mi"),
            ("maintenance", ["defragmentation": ["freeSize": 0]], nil),
        ] as [(String, Value, String?)])
    func cluster(field: String, value: Value, likely: String?) throws {
        var written: Value = [
            "apiVersion": "lodestone.dev/v1alpha1", "kind": "EtcdCluster", "metadata": ["name": "a"],
            "spec": ["version": "3.5.30"],
        ]
        written["spec"]?[field] = value
        let document = try EtcdCluster(document: written).document
        let problems = RecordRules.problems(document, replacing: nil, of: EtcdCluster.kind)
        #expect(
            problems.map { $0.message.hasSuffix("did you mean \"\(likely ?? "")\"?") } == (likely == nil ? [] : [true]))
        #expect(RecordRules.problems(document, replacing: document, of: EtcdCluster.kind).isEmpty)
    }
}
