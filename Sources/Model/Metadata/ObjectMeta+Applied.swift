extension ObjectMeta {
    /// The field manager of `lodestone apply`, which no other command uses.
    package static let applyManager: String = "lodestone-apply"
    /// The field of ``applyManager`` below which an apply notes the fields of the manifest's spec, and its folder.
    ///
    /// No record has such a field, so no later write takes it.
    package static let applyNote: String = "applied"
    /// The annotation in which client-side `kubectl apply` stores the manifest.
    package static let lastAppliedKey: String = "kubectl.kubernetes.io/last-applied-configuration"

    /// Whether the record comes from a manifest, whose next apply undoes what a command changes.
    ///
    /// That holds after `lodestone apply`, `kubectl apply` and every server-side apply. Plain `lodestone apply` of
    /// release 1.3 wrote as the other commands do, so its records count from their next apply on.
    package var isApplied: Bool {
        annotations[Self.lastAppliedKey] != nil
            || managedFields.contains { entry in
                (entry["subresource"]?.string ?? "").isEmpty
                    && (entry["operation"]?.string == "Apply" || entry["manager"]?.string == Self.applyManager)
            }
    }
}
