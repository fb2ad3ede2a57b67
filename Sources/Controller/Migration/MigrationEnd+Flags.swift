import Model

extension MigrationEnd {
    /// The etcd flags and the quota of the members, so that a copy accepts the same requests.
    func flags() async -> (args: [String: String], quota: ByteCount?) {
        guard cluster.spec.provider == .imported else { return (cluster.spec.args, cluster.spec.storage.quota) }
        return await ImportedFlags(urls: Set(health.members.map(\.endpoint)), clients: members.map(\.client)).read()
    }
}
