extension ObjectMeta {
    /// The Secret in which `lodestone import` keeps the credentials of the cluster with this name.
    package var importSecretName: String { "\(name)-import" }
}
