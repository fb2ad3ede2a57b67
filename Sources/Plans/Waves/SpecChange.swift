import Model

/// A merge patch of the specs of clusters: what it makes of a spec, and what undoes it.
struct SpecChange {
    let patch: Value

    private func resolved(on spec: Value) -> ResolvedRecord {
        EtcdCluster.resolved(["spec": spec.merging(patch: patch)], replacing: ["spec": spec])
    }

    /// The same change with explicit values for the protections that it removes from a spec, as a revert needs it.
    func lowering(_ spec: EtcdClusterSpec) -> SpecChange {
        SpecChange(patch: Self.adding(resolved(on: spec.encoded).lowering["spec"] ?? [:], to: patch))
    }

    /// Unlike a merge, this keeps the nulls of the patch.
    private static func adding(_ values: Value, to patch: Value) -> Value {
        guard let members = values.members else { return values }
        var result: Value = patch
        for (key, value) in members { result[key] = adding(value, to: patch[key] ?? [:]) }
        return result
    }

    /// The spec after the patch, as the API would store it; nil if it would not be valid.
    ///
    /// Unless `isResolved`, the patch also removes fields that protect.
    private func applied(to spec: Value, isResolved: Bool = true) -> EtcdClusterSpec? {
        var (decoding, cluster) = (Decoding(), EtcdCluster())
        let document: Value = isResolved ? resolved(on: spec).document["spec"] ?? [:] : spec.merging(patch: patch)
        guard let patched = EtcdClusterSpec.decode(document, &decoding) else { return nil }
        cluster.spec = patched
        cluster.applyDefaults()
        return cluster.spec
    }

    func isPart(of spec: EtcdClusterSpec) -> Bool { applied(to: spec.encoded) == spec }

    /// Whether a spec needs no change; a cluster that has the version already has nothing to rehearse.
    func isNeedless(for spec: EtcdClusterSpec) -> Bool {
        var rest: Value = patch
        if patch["version"] != nil, patch["rehearseUpgrades"]?.bool == true { rest["rehearseUpgrades"] = .none }
        return SpecChange(patch: rest).isPart(of: spec)
    }

    /// The patch that undoes the change of a spec.
    ///
    /// It names single fields where that is enough, so that it keeps what users add beside them.
    func undoing(for spec: EtcdClusterSpec) -> Value {
        let document = spec.encoded
        let fine = Self.values(of: patch, in: document, isFine: true)
        let coarse = Self.values(of: patch, in: document, isFine: false)
        guard let changed = applied(to: document)?.encoded else { return fine }
        // The API can change more than the patch names, such as the interval that a schedule replaces.
        return [fine, coarse].first { SpecChange(patch: $0).applied(to: changed, isResolved: false) == spec }
            ?? .mergePatch(from: changed, to: document)
    }

    /// Whether a spec has the change, and nothing else that `former` would remove.
    func isIntact(in spec: EtcdClusterSpec, former: Value) -> Bool {
        applied(to: spec.encoded.merging(patch: former)) == spec
    }

    private static func values(of patch: Value, in document: Value, isFine: Bool) -> Value {
        var values = Value.Members()
        for (key, change) in patch.members ?? [:] {
            let own = document[key]
            if change.members != nil, own?.members != nil || own == nil && isFine {
                values.append(key, Self.values(of: change, in: own ?? [:], isFine: isFine))
            } else {
                values.append(key, own ?? .null)
            }
        }
        return .object(values)
    }
}
