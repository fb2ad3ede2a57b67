import Admission
import Archive
import Model
import Plans

extension CopySource {
    /// Joins what a backup says about its cluster with the record of that name, if there is one.
    ///
    /// The record has the settings that the clients use now. If it belongs to another incarnation, it may be a new cluster
    /// with less protection, so the settings in the backup fill what it leaves open.
    init(_ manifest: BackupManifest, record: EtcdCluster?) {
        var stored = manifest.settings.map(SourceSettings.init(document:)) ?? SourceSettings()
        // Backups of earlier releases have no settings.
        if manifest.member.endpoint.hasPrefix("https://") { stored.requireTLS() }
        var settings = record.map(SourceSettings.init(of:)) ?? stored
        if let record, record.acceptedIncarnation != manifest.cluster.incarnation {
            // The TLS of the backup is of no use to its clients without their authorities.
            if settings.spec.tls == nil {
                (settings.authorities, settings.importedSecret) = (stored.authorities, stored.importedSecret)
            }
            Inheritance.fill(&settings.spec, from: stored.spec, without: [])
        } else if record?.spec.provider == .imported {
            // Only the members of an Imported cluster know them.
            (settings.spec.storage, settings.spec.args) = (stored.spec.storage, stored.spec.args)
        }
        settings.makeRoom(for: manifest.file.size)
        self.init(name: manifest.cluster.name, settings: settings, record: record)
        if record == nil, HostName.isOnNetwork(url: manifest.member.endpoint) {
            networkEndpoint = manifest.member.endpoint
        }
    }

    /// The settings without the copies of backups that only a manifest names.
    ///
    /// A writer of a storage could add one, and would get all later backups.
    var trustedSettings: SourceSettings {
        var trusted: SourceSettings = settings
        trusted.spec.backup?.copies.removeAll { !(record?.spec.backup?.copies.contains($0) ?? false) }
        return trusted
    }

    /// The settings that a copy does not get, as `backup` or `args.NAME`.
    ///
    /// A writer of a storage can change a manifest. So a directory, an address or a flag that may name one is
    /// taken only if a record has it too, for every user who restores.
    func untrustedFields(for copy: EtcdCluster) -> [String] {
        func claims(_ cluster: EtcdCluster) -> [Claim.Subject] {
            ReachFields.claims(in: cluster.document, of: EtcdCluster.kind).map(\.subject)
        }
        var (flags, policy, origin) = (EtcdCluster(), EtcdCluster(), EtcdCluster())
        (flags.spec.args, policy.spec.backup) = (settings.spec.args, settings.spec.backup)
        policy.spec.backup?.copies = []
        origin.spec.restore = ClusterRestore()
        origin.spec.restore?.storage = storage
        let named = [copy, record, origin].compactMap(\.self).flatMap(claims)
        let unnamed = Set(claims(flags)).subtracting(named)
        let args = flags.spec.args.filter { copy.spec.args[$0] == nil && unnamed.contains(.flag("\($0)=\($1)")) }
        let isElsewhere =
            copy.spec.backup?.outsideStorages.isEmpty != false && !claims(policy).allSatisfy(named.contains)
        return args.keys.sorted().map { "args.\($0)" } + (isElsewhere ? ["backup"] : [])
    }
}
