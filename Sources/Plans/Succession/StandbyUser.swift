import Model

/// Keeps `spec.auth` of a standby equal to that of its source.
///
/// The data of a standby has the users of its source at once, so the controller cannot log in with a former Secret.
enum StandbyUser {
    /// Whether the source has turned its users off too late: after a failover, the data of the copy still requires them.
    static func keepsUsers(_ cluster: EtcdCluster, from source: CopySource) -> Bool {
        source.isFailedOver && cluster.spec.auth?.enabled == true && source.settings.spec.auth?.enabled != true
    }

    static func follow(
        _ source: CopySource, _ step: inout SuccessionStep.Round, _ facts: SuccessionFacts
    ) throws(Awaited<SuccessionEffect>) {
        let cluster: EtcdCluster = step.record
        guard let wanted = source.settings.spec.auth, let restore = cluster.spec.restore, restore.inherit == true,
            !restore.without.contains("auth"), !cluster.spec.paused, !keepsUsers(cluster, from: source),
            !cluster.keepsDeclared("auth")
        else { return }
        if let own = cluster.spec.auth?.secretRef.name {
            if own == wanted.secretRef.name { step.record.status.inheritedAuthSecret = own }
            guard own == step.record.status.inheritedAuthSecret else { return }
        }
        guard cluster.spec.auth != wanted else { return }
        try facts.after(.readHeritage(source))
        // The heritage lacks what needs a Secret that does not exist yet.
        guard let heritage = facts.heritage, let auth = heritage.settings.spec.auth, auth != cluster.spec.auth,
            heritage.stored.spec.auth == cluster.spec.auth
        else { return }
        var copy: EtcdCluster = heritage.stored
        copy.spec.auth = auth
        try facts.after(.store(copy, replacing: heritage.stored, source: source.name))
        if let failure = facts.failure { return step.warning("SettingsNotInherited", failure.description) }
        step.normal("SettingsInherited", "the spec has the users of \(source.name)")
        step.next = .again(after: .zero, because: "the inherited users are stored before they are used")
    }
}
