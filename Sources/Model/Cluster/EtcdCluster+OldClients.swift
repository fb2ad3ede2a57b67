extension EtcdCluster {
    /// The annotation that, set to `true`, ends a change of `spec.tls` although clients still connect in the old way.
    ///
    /// The controller removes it when the change has ended.
    package static let dropOldClients: String = "lodestone.dev/drop-old-clients"
}
