import Etcd
import KeyRestore
import Kubernetes
import Model

/// Keys for plans; objects are stored as JSON, as an API server with `--storage-media-type` does.
enum SampleKeys {
    static func key(_ key: String, _ value: String, lease: Int64 = 0, revision: Int64 = 5) -> KeyValue {
        KeyValue(key: Array(key.utf8), value: Array(value.utf8), modRevision: revision, version: 1, lease: lease)
    }

    /// An object below `/registry/`, whose uid is its name unless `metadata` has one.
    static func object(_ path: String, kind: String = "Thing", metadata: Value = [:], spec: Value = [:]) -> KeyValue {
        let name = Value.string(String(path.split(separator: "/").last ?? ""))
        let own: Value = ["name": name, "uid": name]
        let document: Value = [
            "apiVersion": "v1", "kind": .string(kind), "metadata": own.merging(patch: metadata), "spec": spec,
        ]
        return key("/registry/\(path)", document.json)
    }

    static func owned(by kind: String, _ name: String) -> Value {
        [
            "ownerReferences": [
                ["apiVersion": "apps/v1", "kind": .string(kind), "name": .string(name), "uid": .string(name)]
            ]
        ]
    }

    /// Answers the questions of the planner as the controller does: with nothing that it has not asked for.
    static func plan(
        past: [KeyValue], present: [KeyValue] = [], leases: Set<Int64> = [],
        _ change: (inout KeyRestoreRequest) -> Void = { _ in }
    ) -> KeyWritePlan {
        var request = KeyRestoreRequest()
        change(&request)
        var planner = RestorePlanner(request, selected: past.filter { request.selects($0.key) })
        let parents = planner.parents
        planner.add(parents: past.filter { parents.contains($0.key) })
        var answers = PresentKeys()
        for found in present {
            if planner.neededKeys.contains(found.key) || planner.neededPrefixes.contains(where: found.key.starts) {
                answers.keys[found.key] = found
            }
            for prefix in planner.neededEncryptions.keys where found.key.starts(with: prefix) {
                answers.encryptions[prefix, default: []].insert(KubernetesEncryption(found.value)?.description ?? "")
            }
        }
        answers.leases = leases.intersection(planner.neededLeases)
        return planner.plan(answers)
    }
}

extension KeyWritePlan {
    /// The action or the reason of each key, with the last part of the key; the writes come first.
    var summary: [String] {
        (writes.map(\.entry) + left).map {
            "\($0.reason?.rawValue ?? $0.action.rawValue) \($0.key.description.split(separator: "/").last ?? "")"
        }
    }
}
