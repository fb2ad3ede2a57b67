import Model

/// The rules for the annotations that make the controller read Secrets of Kubernetes with its own rights.
struct KubernetesOrigins {
    /// The credential of the writes for custom resources.
    static let mirror: Requester.Credential = .author(of: "custom-resource")

    let requester: Requester
    let policy: AccessPolicy

    /// Returns a record without a request to follow Secrets that the user may not make.
    ///
    /// That one is dropped and not refused, because the manifests that `import` prints must work for every user.
    ///
    /// - Throws: `.forbidden` for a record that claims to come from a custom resource.
    func checked(_ new: Value, replacing old: Value?, _ kind: Kind) throws(APIStatus) -> Value {
        func isChanged(_ key: String) -> Bool {
            new[path: "metadata", "annotations", key].map { $0 != old?[path: "metadata", "annotations", key] } ?? false
        }
        // The controller deletes a record whose origin claims a deletion.
        if isChanged(RecordOrigin.key), let origin = RecordOrigin(of: new), !origin.isDetached || origin.isDeleted,
            requester.credential != Self.mirror
        {
            let name: String = new[path: "metadata", "name"]?.string ?? ""
            throw APIStatus(
                .forbidden,
                "\(kind.qualifiedPlural) \"\(name)\" is forbidden: the annotation \(RecordOrigin.key) is set by the "
                    + "controller; remove it, or set it to \"\(RecordOrigin.open)\"",
                details: APIStatus.Details(kind, name: name))
        }
        guard isChanged(SecretOrigin.key),
            !policy.decide(user: requester.user, groups: requester.groups, AccessAttributes(.reveal, Secret.kind))
                .isAllowed
        else { return new }
        return new.merging(patch: ["metadata": ["annotations": [SecretOrigin.key: nil]]])
    }
}
