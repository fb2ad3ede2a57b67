import Model
import TestSupport

extension APIFixture {
    /// Applies a set, and fails unless the server answers with a plan.
    @discardableResult
    func applySet(
        _ manifests: [Value], token: String = token, _ adjust: (inout ApplyRequest) -> Void = { _ in }
    ) async throws -> ApplyPlan {
        var request = ApplyRequest()
        request.manifests = manifests
        adjust(&request)
        let answer = try await call("POST", ApplyRequest.path, request.encoded, token: token)
        var decoding = Decoding()
        guard answer.status == 200, let plan = ApplyPlan.decode(answer.json, &decoding) else {
            throw TestSupportError("\(answer.status): \(answer.text)")
        }
        return plan
    }

    /// Applies a set with the selector app=shop.
    @discardableResult
    func pruneSet(_ manifests: [Value], token: String = token, isDryRun: Bool = false) async throws -> ApplyPlan {
        try await applySet(manifests, token: token) {
            $0.prune = ["app": "shop"]
            $0.isDryRun = isDryRun
        }
    }
}

extension ApplyPlan {
    /// A line for each record, such as `Secret a/key created`, or for each problem.
    var lines: [String] {
        func text(_ name: PlannedName) -> String {
            "\(name.kind) \(name.namespace.isEmpty ? "" : name.namespace + "/")\(name.name)"
        }
        return problems.map { "\(text($0.record)) \($0.reason)" }
            + records.map { "\(text($0.record)) \($0.outcome.rawValue)" }
    }

    /// The lines without the unchanged records.
    var changes: [String] { lines.filter { !$0.hasSuffix(" unchanged") } }
}

/// Manifests with the label app=shop.
enum Shop {
    static func cluster(_ name: String, in namespace: String = "default", _ more: Value = [:]) -> Value {
        labelled(Sample.cluster(name), in: namespace).merging(patch: more)
    }

    static func secret(_ name: String, in namespace: String = "default", _ more: Value = [:]) -> Value {
        labelled(Sample.secret(name, ["apiVersion": "v1", "kind": "Secret"]), in: namespace).merging(patch: more)
    }

    static func namespace(_ name: String) -> Value {
        ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": .string(name)]]
    }

    static func role(_ name: String) -> Value {
        Role(name: name, rules: [RoleRule([.get], on: ["etcdclusters"])]).document
            .merging(patch: ["metadata": ["labels": ["app": "shop"]]])
    }

    private static func labelled(_ record: Value, in namespace: String) -> Value {
        record.merging(patch: ["metadata": ["namespace": .string(namespace), "labels": ["app": "shop"]]])
    }
}
