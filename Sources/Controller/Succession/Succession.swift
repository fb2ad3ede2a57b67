import ControllerRuntime
import Members
import Model
import Nodes
import Observers
import Plans
import Store

/// Gives a copy the settings, certificates and users of its source, so that the same clients can connect and no others.
///
/// ``Inheritance`` decides about the fields. Restores, migrations and standbys all pass through here, whichever client
/// created their records.
struct Succession {
    let services: ControllerServices

    /// Completes the record of a new cluster before its members are planned.
    ///
    /// A cluster whose source is not known yet is not planned, because its members could start without TLS.
    ///
    /// - Returns: When the next step is due; nil if the members can be planned.
    func prepare(_ cluster: inout EtcdCluster, at now: Timestamp) async throws -> Outcome? {
        guard !cluster.isDrill else { return nil }
        guard cluster.status.restore?.phase != .failed else { return .settled }
        do {
            guard let source = try await CopySource.find(for: cluster, services) else { return nil }
            if let outcome = try await inherit(from: source, &cluster, isLate: false) { return outcome }
            if cluster.spec.restore != nil { note(source, in: &cluster) }
            return nil
        } catch  where cluster.spec.restore != nil && !(error is CancellationError || error is StoreError) {
            var restore = cluster.status.restore ?? ClusterRestoreStatus()
            let action = RestorePlan.next(in: .pending, .failed(RestoreFailure(error)), failures: restore.failures)
            let outcome = try await ClusterRestorer(services: services).perform(
                action, &restore, &cluster, (.none, nil, nil), at: now)
            cluster.status.restore = restore
            return outcome
        }
    }

    /// Keeps the destination of a migration informed of its source, and takes the source's changes when it begins to serve.
    ///
    /// A standby can follow for months, while its source gets TLS, another authority or other users.
    ///
    /// - Returns: When the next step is due; nil if the pass continues.
    func follow(_ cluster: inout EtcdCluster) async throws -> Outcome? {
        guard cluster.spec.restore?.migrationRef != nil, cluster.status.restore?.phase != .failed else { return nil }
        let serves = cluster.status.restore?.phase == .succeeded
        guard !serves || cluster.status.source?.isFollowed ?? false else { return nil }
        guard let source = try await CopySource.migrated(to: cluster, services.store) else {
            if serves { cluster.status.source?.isFollowed = false }
            return nil
        }
        if serves {
            do {
                if let outcome = try await inherit(from: source, &cluster, isLate: true) { return outcome }
                try await passUsers(of: source, to: cluster)
            } catch  where error is RestoreFailure || error is AccessProblem {
                // The cluster has clients now; the finding shows what it lacks.
                services.events.warning(cluster, "SettingsNotInherited", RestoreFailure(error).description)
            }
        }
        note(source, in: &cluster)
        return nil
    }

    /// Stores the inherited settings in the record, and then passes the certificates on.
    private func inherit(from source: CopySource, _ cluster: inout EtcdCluster, isLate: Bool) async throws -> Outcome? {
        let (namespace, dropped) = (cluster.metadata.namespace, cluster.spec.restore?.without ?? source.dropped)
        var available: Set<String> = []
        for name in source.sharesSecrets ? source.settings.secrets : []
        where try await services.store.find(Secret.self, named: name, in: namespace) != nil {
            available.insert(name)
        }
        let settings = source.settings.limited(to: available)
        let certificates = try await SourceCertificates.read(of: source.record, settings, in: namespace, services.store)
        // The pass has a spec with the TLS that other machines need; the record may not.
        let stored = try await services.store.get(EtcdCluster.self, named: cluster.metadata.name, in: namespace)
        var copy = stored
        if copy.spec.restore?.inherit ?? false {
            // Users that were removed from the source must not return.
            if isLate, !dropped.contains("auth"), settings.spec.auth?.secretRef == copy.spec.auth?.secretRef {
                copy.spec.auth = nil
            }
            copy.succeed(settings, without: dropped + source.untrustedFields(for: stored))
        }
        let isInherited = (copy.spec.restore == nil || copy.spec.restore?.inherit == true) && !dropped.contains("tls")
        if isInherited, !isLate, copy.spec.tls?.automatic ?? false, certificates.authority == nil,
            let name = settings.importedSecret, certificates.servesMembers(at: services.local.hosts.all.map(\.address))
        {
            copy.spec.tls = ClusterTLS()
            copy.spec.tls?.secretRef = LocalReference(name: name)
        }
        guard copy == stored, stored.metadata.generation == cluster.metadata.generation else {
            if copy != stored { try await store(copy, replacing: stored, from: source) }
            return .again(after: .zero, because: "the inherited settings are stored before they are used")
        }
        if settings.spec.tls != nil, Self.takesAuthority(cluster.spec, without: dropped, isLate: isLate) {
            try await pass(certificates, of: source, to: cluster)
        }
        return nil
    }

    /// Whether a copy gets the authority of its source.
    ///
    /// A standby that does not inherit, such as one of an earlier release, keeps its own: its clients are prepared for it.
    static func takesAuthority(_ spec: EtcdClusterSpec, without dropped: [String], isLate: Bool) -> Bool {
        spec.tls?.secretRef == nil && !dropped.contains("tls") && (!isLate || spec.restore?.inherit == true)
    }

    /// Stores a completed record, unless a user could not have written it; a manifest can contain anything.
    private func store(_ completed: EtcdCluster, replacing old: EtcdCluster, from source: CopySource) async throws {
        let (copy, outside) = await services.reach.admit(copy: completed, replacing: old)
        if let problem = (outside + copy.validate() + RecordRules.problems(ofCluster: copy, replacing: nil)).first {
            throw RestoreFailure(
                "SettingsInvalid",
                "the settings of \(source.name) cannot be inherited: \(problem); name the field in spec.restore.without",
                .again)
        }
        _ = try await services.store.update(copy)
        services.events.normal(copy, "SettingsInherited", "the spec has the settings of \(source.name)")
    }

    private func pass(_ certificates: SourceCertificates, of source: CopySource, to cluster: EtcdCluster) async throws {
        let secrets = OwnedSecrets(store: services.store, cluster: cluster)
        let before = try await secrets.find(cluster.authoritySecret).map(CertificateBook.init) ?? CertificateBook()
        var book = before
        certificates.pass(to: &book)
        if book != before { try await secrets.put(cluster.authoritySecret, book.texts) }
        guard certificates.authority == nil, before.authority == nil else { return }
        let needed = certificates.accepted.isEmpty ? "ca.crt, tls.crt and tls.key" : "ca.crt"
        services.events.warning(
            cluster, "NewAuthority",
            "the key of the authority of \(source.name) is not known, so clients need \(needed) from Secret "
                + "\"\(cluster.clientSecret)\"")
    }

    /// Notes which users the data has, so that those with certificates are not created again while clients use them.
    private func passUsers(of source: CopySource, to cluster: EtcdCluster) async throws {
        guard let record = source.record, cluster.spec.auth?.enabled ?? false, record.spec.auth == cluster.spec.auth,
            try await UserBook.read(of: cluster, services.store) == nil,
            var book = try await UserBook.read(of: record, services.store)
        else { return }
        // No comparison covers passwords, so they are set again.
        book.applied = ""
        book.users = book.users.mapValues { $0.isEmpty || $0 == UserBook.unknown ? $0 : UserBook.unconfirmed }
        try await book.write(for: cluster, services.store)
    }

    /// Stores what protects the source, and warns once about each difference.
    private func note(_ source: CopySource, in cluster: inout EtcdCluster) {
        let known = cluster.status.source?.shortfalls(of: cluster) ?? []
        var protection = SourceProtection(source.settings, named: source.name)
        protection.isFollowed = cluster.spec.restore?.migrationRef != nil && cluster.status.restore?.phase != .succeeded
        cluster.status.source = protection
        let untrusted = cluster.spec.restore?.inherit == true ? source.untrustedFields(for: cluster) : []
        for shortfall in protection.shortfalls(of: cluster) where !known.contains(shortfall) {
            services.events.warning(cluster, FindingCode.weakerThanSource.rawValue, shortfall.description)
            guard untrusted.contains(shortfall.field) else { continue }
            services.events.warning(
                cluster, "SettingsNotInherited",
                "spec.\(shortfall.field) is not taken from the backup: it may name a file or an address, and a manifest "
                    + "is not authenticated; set it in the record, or name it in spec.restore.without")
        }
    }
}
