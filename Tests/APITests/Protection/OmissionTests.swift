import API
import Model
import TestSupport
import Testing
import Transport

/// Random manifests in random order, through each way in: protection never falls without an explicit value.
@Suite(.timeLimit(.minutes(5)))
struct OmissionTests {
    private static let off: Value = ["enabled": false]

    /// What a spec protects, as the user would describe it; it shares no code with the rule.
    private static let protections: [(path: [String], level: @Sendable (EtcdClusterSpec) -> Int)] = [
        (["tls"], { $0.tls == nil ? 0 : 1 }),
        (["auth"], { $0.auth?.enabled == true ? 1 : 0 }),
        (["backup"], { $0.backup == nil ? 0 : 1 }),
        (["backup", "log"], { $0.backup?.log == nil ? 0 : 1 }),
        (["backup", "drill"], { $0.backup?.drill == nil ? 0 : 1 }),
        (["backup", "encryption"], { $0.backup?.encryption == nil ? 0 : 1 }),
        (["backup", "nodeFiles"], { $0.backup?.nodeFiles == nil ? 0 : 1 }),
        (["backup", "retention", "keepLast"], { $0.backup?.retention.keepLast ?? 0 }),
        (["backup", "retention", "daily"], { $0.backup?.retention.daily ?? 0 }),
        (["backup", "retention", "weekly"], { $0.backup?.retention.weekly ?? 0 }),
        (["backup", "copies"], { $0.backup?.copies.count ?? 0 }),
        (["backup", "storage"], { $0.backup?.storage.s3 == nil ? 0 : 1 }),
        (["backup", "storage", "s3", "lock"], { $0.backup?.storage.s3?.lock == nil ? 0 : 1 }),
        (["deletionProtection"], { $0.deletionProtection == true ? 1 : 0 }),
    ]

    private static func spec(_ random: inout SeededRandom) -> Value {
        func object(_ choices: KeyValuePairs<String, [Value]>) -> Value {
            var object: Value = [:]
            for (name, values) in choices where Bool.random(using: &random) {
                object[name] = values.randomElement(using: &random)
            }
            return object
        }
        let secret: Value = ["secretRef": ["name": "some"]]
        let s3 = object(["lock": [["duration": "24h"], ["duration": "24h"], off]])
            .merging(patch: ["endpoint": "https://s3.example", "bucket": "far"])
        let bucket: Value = ["type": "S3", "s3": s3]
        let copies: [Value] = ["a", "b"].map { ["name": .string($0), "storage": ["path": .string("/\($0)")]] }
        let backup = object([
            "interval": ["1h", "2h"], "log": [[:], ["interval": "2s"], off], "drill": [["interval": "48h"], off],
            "encryption": [secret, secret, off], "nodeFiles": [secret, off],
            "storage": [bucket, bucket, ["type": "Directory"]],
            "copies": [[copies[0]], [copies[1]], .array(copies), []],
            "retention": [object(["keepLast": [3, 48], "daily": [0, 30], "weekly": [0, 4]])],
        ])
        return object([
            "tls": [["automatic": true], secret, off], "auth": [secret.merging(patch: ["enabled": true]), secret, off],
            "backup": [backup, backup, backup, backup, off], "deletionProtection": [true, false], "size": [1, 3],
        ]).merging(patch: ["version": "3.5.30"])
    }

    /// Whether a manifest has an explicit value that lowers a protection, or a part that contains it.
    private static func lowers(_ path: [String], to level: Int, in spec: Value) -> Bool {
        var value: Value? = spec
        for name in path {
            value = value?[name]
            if value == off || name == "storage" && value?["type"] == "Directory" { return true }
        }
        return value == false || value == [] || value == .integer(Int64(level))
    }

    private enum Way: CaseIterable {
        case replace, merge, strategic, jsonPatch, serverSide, otherManager
    }

    private static func write(_ spec: Value, over stored: Value, _ way: Way, _ api: APIFixture) async throws
        -> APIFixture.Answer
    {
        let name = stored[path: "metadata", "name"]?.string ?? ""
        let path = "\(Sample.clusters)/\(name)"
        var document = Sample.cluster(name)
        document["spec"] = spec
        // As kubectl and Helm remove what has left a manifest.
        let patch: Value = ["spec": .mergePatch(from: stored["spec"] ?? [:], to: spec)]
        switch way {
        case .replace: return try await api.call("PUT", path, document)
        case .merge: return try await api.call("PATCH", path, patch, type: "application/merge-patch+json")
        case .strategic: return try await api.call("PATCH", path, patch, type: "application/strategic-merge-patch+json")
        case .jsonPatch:
            let operations: Value = [["op": "replace", "path": "/spec", "value": spec]]
            return try await api.call("PATCH", path, operations, type: "application/json-patch+json")
        case .serverSide, .otherManager:
            return try await api.call(
                "PATCH", "\(path)?force=true&fieldManager=\(way)", document, type: "application/apply-patch+yaml")
        }
    }

    /// Whether the record has all that the manifest says, which is how Argo CD compares them.
    private static func contains(_ record: Value?, _ manifest: Value) -> Bool {
        if let members = manifest.members { return members.allSatisfy { contains(record?[$0.key], $0.value) } }
        guard let elements = manifest.array else { return record == manifest }
        return elements.allSatisfy { wanted in record?.array?.contains { contains($0, wanted) } ?? false }
    }

    @Test("Protection falls only by an explicit value, and a repeated write changes nothing")
    func property() async throws {
        let api = try await APIFixture()
        var random = TestSeed.generator()
        var accepted: [Way: Int] = [:]
        var keptCount = 0
        for life in 0..<Soak.rounds(15, long: 600) {
            var stored = try await api.call("POST", Sample.clusters, Sample.cluster("c\(life)")).json
            for _ in 0..<20 {
                let spec = Self.spec(&random)
                let way = try #require(Way.allCases.randomElement(using: &random))
                let answer = try await Self.write(spec, over: stored, way, api)
                let story: Comment = "\(way) of \(spec.json) over \(stored["spec"]?.json ?? ""): \(answer.text)"
                guard answer.status == 200 else {
                    #expect(answer.status == 422, story)
                    continue
                }
                accepted[way, default: 0] += 1
                keptCount += answer.headers.count { $0.value.contains("although it is omitted") }
                let before = try EtcdCluster(document: stored).spec
                let after = try EtcdCluster(document: answer.json).spec
                for (path, level) in Self.protections where level(after) < level(before) {
                    #expect(Self.lowers(path, to: level(after), in: spec), "\(path): \(story)")
                }
                #expect(Self.contains(answer.json["spec"], spec), story)
                stored = answer.json
                let again = try await Self.write(spec, over: stored, way, api)
                #expect(
                    again.json[path: "metadata", "generation"] == stored[path: "metadata", "generation"],
                    "\(story) then \(again.text)")
                if again.status == 200 { stored = again.json }
            }
        }
        #expect(Way.allCases.allSatisfy { accepted[$0] ?? 0 >= 10 } && keptCount > 100, "\(accepted) \(keptCount)")
    }
}
