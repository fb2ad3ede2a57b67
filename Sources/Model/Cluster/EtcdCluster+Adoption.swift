extension EtcdCluster {
    /// The annotation that makes a new cluster take over existing members of its name; its value is their incarnation,
    /// or `true` if there is only one.
    ///
    /// The controller removes it when the cluster has taken over the members.
    public static let adoptionKey = "lodestone.dev/adopt"
}
