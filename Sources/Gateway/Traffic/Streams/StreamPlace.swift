package import Model

/// The member and the cluster at which a stream continues.
package struct StreamPlace {
    /// The version of the member; nil if it is not known.
    package var version: EtcdVersion?
    /// Counts the switches to a cluster that does not have the revisions of the one before.
    package var history: Int = 0
    /// The last known revision of the cluster; 0 if it is not known.
    package var revision: Int64 = 0
    /// Until this time, a watch from a revision that the cluster has not reached belongs to the former history.
    package var distrustsFutureUntil: Int64 = .min
    /// Whether another cluster has issued the token of the stream.
    package var hasForeignToken: Bool = false

    package init(version: EtcdVersion? = nil) { self.version = version }

    /// Whether the answer to a progress request follows all events up to its revision, and disturbs no other notice.
    ///
    /// See etcd#15220 and etcd#17507.
    var hasReliableProgress: Bool {
        guard let version else { return false }
        return version >= EtcdVersion(3, 5, 13) || version >= EtcdVersion(3, 4, 31) && version < EtcdVersion(3, 5, 0)
    }
}
