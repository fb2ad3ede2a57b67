import Model

/// A merge patch of the specs of clusters: what it makes of a spec, and what undoes it.
struct SpecChange {
    let patch: Value

    /// The spec after the patch, as the API would store it; nil if it would not be valid.
    private func applied(to spec: Value) -> EtcdClusterSpec? {
        var (decoding, cluster) = (Decoding(), EtcdCluster())
        guard let patched = EtcdClusterSpec.decode(spec.merging(patch: patch), &decoding) else { return nil }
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
        guard fine != coarse, let changed = applied(to: document) else { return fine }
        return SpecChange(patch: fine).applied(to: changed.encoded) == spec ? fine : coarse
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
