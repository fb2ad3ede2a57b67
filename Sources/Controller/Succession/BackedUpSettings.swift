import Etcd
import Model
import Hosts
import Store

/// Collects the settings that a backup keeps for a restore without the record of its cluster.
struct BackedUpSettings {
    let store: RecordStore

    /// The settings for the manifest; nil if the cluster has only defaults.
    ///
    /// The member of an Imported cluster is asked for its flags and its quota, which its record does not have.
    func document(of cluster: EtcdCluster, member: EtcdClient, at url: String) async throws -> Value? {
        var settings = SourceSettings(of: cluster)
        if cluster.spec.provider == .imported {
            (settings.spec.args, settings.spec.storage.quota) = await ImportedFlags(urls: [url], clients: [member])
                .read()
        }
        if settings.spec.tls != nil {
            settings.authorities = try await SourceCertificates.read(
                of: cluster, settings, in: cluster.metadata.namespace, store
            ).accepted
        }
        return settings.document
    }
}
