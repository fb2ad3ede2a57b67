package import Model

/// Decides which settings reach all members of a standby at once.
///
/// A standby has no clients, so its members can restart together, also without a quorum. Its version and its flags change
/// one member after the other, as in any cluster.
///
/// They restart when their own authorities, their quota or their limits change. Later changes of the source's users, authority and
/// TLS reach a standby when it begins to serve. A new password of the controller's user refills it, because etcd does
/// not report changes of users.
///
/// Rollouts include a standby, except for changes of `tls` or `auth`. A standby with an outdated version keeps
/// following, but is not refilled. It gets the source's `spec.auth`, unless a user has named another Secret for it.
package enum StandbySettings {
    /// The members with the quota and the limits of the spec and the present authorities; nil if they have them.
    package static func renewed(_ cluster: EtcdCluster) -> [MemberStatus]? {
        var members = cluster.status.members
        for index in members.indices {
            members[index].settings?.quota = cluster.spec.storage.quota
            members[index].settings?.resources = MemberSettings(of: cluster.spec).resources
            // New certificates are issued only after all members trust their authority.
            if members[index].usesTLS, let trust = cluster.status.tls?.trust, !trust.isEmpty {
                members[index].settings?.trust = trust
            }
        }
        return members == cluster.status.members ? nil : members
    }
}
