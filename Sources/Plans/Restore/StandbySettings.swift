package import Model

/// Decides which settings reach the members of a cluster while it follows the source of a migration.
///
/// Such a cluster has no rollouts. It has no clients either, so all its members can restart together.
package enum StandbySettings {
    /// The members with the quota of the spec and the present authorities; nil if they have both.
    package static func renewed(_ cluster: EtcdCluster) -> [MemberStatus]? {
        var members = cluster.status.members
        for index in members.indices {
            members[index].settings?.quota = cluster.spec.storage.quota
            // New certificates are issued only after all members trust their authority.
            if members[index].usesTLS, let trust = cluster.status.tls?.trust, !trust.isEmpty {
                members[index].settings?.trust = trust
            }
        }
        return members == cluster.status.members ? nil : members
    }
}
