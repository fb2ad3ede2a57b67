import Model

extension APIWarning {
    /// The field managers whose writes come from a manifest: those of kubectl, and a rollout.
    private static let manifestWriters: Set<String> = [
        "kubectl-client-side-apply", "kubectl-replace", EtcdRollout.kind.singular,
    ]

    /// Names the fields that a write changes, if the next apply of the record's manifest would undo that.
    static func ofManifest(
        from former: Value, written: Value, stored: Value, of kind: RegisteredKind, by manager: String
    ) -> [APIWarning] {
        func manifest(_ record: Value) -> Value? { record[path: "metadata", "annotations", ObjectMeta.lastAppliedKey] }
        // kubectl apply can have any manager.
        guard !manifestWriters.contains(manager), manifest(former) == manifest(stored),
            let change = ManifestChange(from: former, written: written, stored: stored, of: kind)
        else { return [] }
        return [.plain("also \(change.step) in the manifest, or the next apply can undo this change")]
    }
}
