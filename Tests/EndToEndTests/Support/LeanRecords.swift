import Manifests
import Model

/// Declines the protections that a test does not name, so that it pays only for its subject.
///
/// With the defaults, each cluster would make backups and a trial restore, and each client would need certificates.
/// `SafeDefaultsTests`, the rigs of the manual and the monkey run with the defaults.
enum LeanRecords {
    private static let off: Value = ["enabled": false]

    /// The risks of a cut-over, which are accepted unless a test names its own list.
    static let risks = ["LeasesWithoutGateway", "SourceWritable", "DataNotMoved", "NoWayBack"]

    /// A manifest of which each cluster has only what it names; any other text stays as it is.
    static func manifest(_ text: String, among clusters: [EtcdCluster]) -> String {
        guard let documents = try? YAML.documents(Array(text.utf8)) else { return text }
        let hasTLS = documents.contains { $0[path: "spec", "tls"] != nil }
        let lean = documents.map { document in
            guard document["apiVersion"] == "lodestone.dev/v1alpha1", let spec = document["spec"] else {
                return document
            }
            var document = document
            if document["kind"] == "EtcdCluster" { document["spec"] = cluster(spec) }
            if document["kind"] == "EtcdBackup", spec["storage"] != nil {
                document["spec"] = spec.adding(["encryption": off])
            }
            if document["kind"] == "EtcdMigration", !hasTLS { document["spec"] = migration(spec, among: clusters) }
            if document["kind"] == "EtcdMigration" {
                document["spec"] = document["spec"]?.adding(["acceptedRisks": risks.encoded])
            }
            return document
        }
        return lean == documents ? text : lean.map(\.yaml).joined(separator: "---\n")
    }

    /// A command line whose new cluster has TLS and backups only if another cluster has them.
    static func arguments(_ arguments: [String], among clusters: [EtcdCluster]) -> [String] {
        var arguments = arguments
        if arguments[0] == "migrate", !arguments.contains("--accept") {
            arguments += ["--accept", risks.joined(separator: ",")]
        }
        var dropped = lacking(in: clusters)
        let isCopy = arguments.contains { ["Copy", "V2ToV3"].contains($0) }
        let namesDestination = arguments.contains { ["--size", "--etcd-version", "--pool"].contains($0) }
        let exists = arguments[0] == "migrate" && clusters.contains { $0.metadata.name == arguments[2] }
        guard !dropped.isEmpty, !exists, !isCopy || namesDestination else { return arguments }
        if let index = arguments.firstIndex(of: "--without") {
            dropped = arguments[index + 1].split(separator: ",").map(String.init) + dropped
            arguments.removeSubrange(index...index + 1)
        }
        return arguments + ["--without", dropped.joined(separator: ",")]
    }

    /// Whether a command line restores or migrates into a new cluster.
    static func makesCopy(_ arguments: [String]) -> Bool {
        let others = ["member", "keys", "approve", "cancel", "rollback", "failover", "watch", "list", "remove"]
        return arguments.count > 2 && ["restore", "migrate"].contains(arguments[0]) && !others.contains(arguments[1])
    }

    private static func lacking(in clusters: [EtcdCluster]) -> [String] {
        let settings = clusters.filter { !$0.isDrill }.map { SourceSettings(of: $0).spec }
        return (settings.contains { $0.tls != nil } ? [] : ["tls"])
            + (settings.contains { $0.backup != nil } ? [] : ["backup"])
    }

    private static func migration(_ spec: Value, among clusters: [EtcdCluster]) -> Value {
        let isCopy = ["Copy", "V2ToV3"].contains(spec["method"]?.string)
        guard !isCopy || spec["destination"] != nil, spec[path: "destination", "without"] == nil else { return spec }
        return spec.merging(patch: ["destination": ["without": lacking(in: clusters).encoded]])
    }

    private static func cluster(_ given: Value) -> Value {
        var spec = given
        guard spec.members != nil else { return given }
        if spec[path: "restore", "inherit"] != true {
            let isLocal = spec["provider"] != "Imported"
            spec = spec.adding(isLocal ? ["tls": off, "auth": off, "backup": off] : ["backup": off])
            if let restore = spec["restore"] { spec["restore"] = restore.adding(["inherit": false]) }
        }
        guard var backup = given["backup"], backup.members != nil, backup != off else { return spec }
        backup = backup.adding(["log": off, "drill": off, "encryption": off, "retention": [:], "copies": []])
        let counts: Value = ["keepLast": 7, "daily": 0]
        backup["retention"] = backup["retention"]?.adding(counts)
        backup["copies"] = backup["copies"]?.array.map { copies in
            .array(
                copies.map { copy in
                    copy["retention"].map { copy.merging(patch: ["retention": $0.adding(counts)]) } ?? copy
                })
        }
        spec["backup"] = backup
        return spec
    }
}

extension Value {
    fileprivate func adding(_ defaults: Value) -> Value {
        var result = self
        for (key, value) in defaults.members ?? [:] where members != nil && self[key] == nil { result[key] = value }
        return result
    }
}
