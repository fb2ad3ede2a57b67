extension EtcdCluster {
    /// The annotation that makes a new cluster take over existing members of its name; its value is their incarnation,
    /// or `true` if there is only one.
    ///
    /// The controller removes it when the cluster has taken over the members.
    public static let adoptionKey = "lodestone.dev/adopt"
    /// The annotation that names the incarnation which `spec.bootstrap` restores, in place of the last one.
    package static let bootstrapIncarnationKey: String = "lodestone.dev/restore-incarnation"
    /// The annotation that has the meaning of `spec.restore.without` for such a restore, as a list with commas.
    package static let bootstrapWithoutKey: String = "lodestone.dev/restore-without"

    /// Whether the data of the cluster comes from a restore that `spec.bootstrap` has chosen.
    package var isRebuilt: Bool { status.bootstrap?.incarnation.isEmpty == false }

    /// Whether a restore gives the cluster its data.
    package var hasRestore: Bool { spec.restore != nil || isRebuilt }

    /// The restore that gives the cluster its data: the one that `spec.bootstrap` has chosen, or `spec.restore`.
    ///
    /// The first is never stored in the spec and inherits nothing, so that the manifest stays equal to the record.
    package var appliedRestore: ClusterRestore? {
        guard isRebuilt, let chosen = status.bootstrap else { return spec.restore }
        var restore: ClusterRestore = latestRestore(of: chosen.incarnation)
        restore.storage = spec.backup?.copies.first { $0.name == chosen.copy }?.storage ?? spec.backup?.storage
        restore.without = metadata.annotations[Self.bootstrapWithoutKey]?.split(separator: ",").map(String.init) ?? []
        return restore
    }

    /// The restore of the latest state of an own incarnation from the first storage; it needs no record of a backup.
    package func latestRestore(of incarnation: String) -> ClusterRestore {
        var owner: BackedUpCluster = BackedUpCluster()
        owner.name = metadata.name
        owner.incarnation = incarnation
        var restore: ClusterRestore = ClusterRestore()
        restore.cluster = owner
        restore.storage = spec.backup?.storage
        restore.encryption = spec.backup?.encryption
        restore.latest = true
        restore.inherit = false
        return restore
    }

    /// The revision of an etcd cluster to which no client has ever written.
    package static let unwrittenRevision: Int64 = 1

    /// Whether the applied manifest names a field of the spec, so that the next apply would undo another value.
    package func declares(_ names: String...) -> Bool { ManifestFields(of: metadata).contains(["spec"] + names) }

    /// Whether a manifest describes the cluster without the migration that fills it.
    package var isDeclaredDestination: Bool {
        spec.restore?.migrationRef != nil && metadata.isApplied && !declares("restore")
    }

    /// The field of `spec.backup` that a manifest must name, or a new controller starts the cluster empty.
    ///
    /// It is nil if no backup outlives the controller's directory, or if others run the members.
    package var outsideStorageField: String? {
        guard spec.provider == .local, let policy = spec.backup, !policy.outsideStorages.isEmpty else { return nil }
        return policy.storage.isOutside ? "storage" : "copies"
    }

    /// Takes back what a migration has added to the record of a declared destination, except for protections.
    package mutating func forgetMigration() {
        var own: Value = spec.encoded
        own["restore"] = .none
        let fields: ManifestFields = ManifestFields(of: metadata)
        for place in Inheritance.unprotectedPlaces(flags: status.source?.args ?? [])
        where place.field != "auth" && !fields.contains(place.names) {
            own = own.merging(patch: place.patch(to: .null))
        }
        var decoding: Decoding = Decoding()
        spec = EtcdClusterSpec.decode(own, &decoding) ?? spec
    }
}
