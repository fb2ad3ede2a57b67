import Model

/// Keeps a second writer from a record that follows a custom resource, whose manifest would then be wrong.
///
/// A write for the resource changes the annotation together with the spec. Backups and migrations stay open to commands
/// such as `migrate approve`, because the mirror undoes their changes only for a new spec, and never creates them again.
enum OriginRules {
    /// The problem of a change that only the mirror may make; nil if there is none.
    static func problem(_ new: Value, replacing old: Value, of kind: Kind) -> FieldProblem? {
        guard let origin = RecordOrigin(of: old), !origin.isDetached, RecordOrigin(of: new) ?? origin == origin else {
            return nil
        }
        if kind == Secret.kind, new["data"] != old["data"] {
            return FieldProblem("data", .forbidden, "comes from \(remedy("edit", old, kind))")
        }
        guard self.origin(of: old, kind) != nil else { return nil }
        let key: String = EtcdCluster.adoptionKey
        // Without this request, the record would start an empty cluster.
        if let asked = origin.requests[key], old[path: "status", "incarnation"] == nil,
            old[path: "metadata", "annotations", key]?.string == asked,
            new[path: "metadata", "annotations", key]?.string != asked
        {
            return FieldProblem(
                FieldPath("metadata.annotations").appending(key), .forbidden,
                "is set for the custom resource, whose members are adopted as soon as they are found; if their data is "
                    + "lost, delete the resource and apply it again")
        }
        guard new["spec"] != old["spec"], new["spec"] != (try? CustomKind.of(kind)?.registered.normalised(old))?["spec"]
        else { return nil }
        return FieldProblem("spec", .forbidden, "comes from \(remedy("edit", old, kind))")
    }

    /// Why a record may not be deleted; nil if it may.
    static func objection(toRemoving record: Value, of kind: Kind) -> String? {
        origin(of: record, kind).map { _ in "it comes from \(remedy("delete", record, kind))" }
    }

    private static func origin(of record: Value, _ kind: Kind) -> RecordOrigin? {
        guard kind != EtcdBackup.kind, kind != EtcdMigration.kind, CustomKind.of(kind) != nil,
            let origin = RecordOrigin(of: record), !origin.isDetached
        else { return nil }
        return origin
    }

    private static func remedy(_ verb: String, _ record: Value, _ kind: Kind) -> String {
        let metadata: ObjectMeta = ObjectMeta(
            name: record[path: "metadata", "name"]?.string ?? "",
            namespace: record[path: "metadata", "namespace"]?.string ?? "")
        let own: String = "\(kind.singular)/\(metadata.name)"
        let there: ShellCommand = "kubectl -n \(metadata.namespace) \(verb) \(own)"
        return
            "a \(kind == Secret.kind ? "Secret" : "custom resource") in Kubernetes; \(verb) its manifest, or run \(there). If Kubernetes is lost, "
            + "first run \(metadata.command("annotate \(own) \(RecordOrigin.key + "-")"))"
    }
}
