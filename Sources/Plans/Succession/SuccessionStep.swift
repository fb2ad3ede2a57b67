package import Model

/// What the succession of a copy needs done or read; the answers are in ``SuccessionFacts``.
package indirect enum SuccessionEffect: Equatable, Sendable {
    /// Finds the cluster whose data the copy receives (`source`).
    case findSource
    /// Reads the stored record, and what the Secrets in its namespace allow (`heritage`).
    case readHeritage(CopySource)
    /// Stores a completed record, unless a user could not have written it; a manifest can contain anything.
    case store(EtcdCluster, replacing: EtcdCluster, source: String)
    /// Checks whether the members can get an etcd version (`upgradeRefusal`).
    case reviewUpgrade(to: String)
    /// Makes the copy sign with the authority of the source and trust the same clients (`needsNewAuthority`).
    case passAuthority(of: EtcdCluster?, SourceSettings)
    /// Notes which users the data has, so that those with certificates are not created again while clients use them.
    case passUsers(of: EtcdCluster)
    /// Notes the present and former passwords of root; a backup requires the one of its time, and may have other users.
    case passRootPasswords(of: EtcdCluster)
}

/// What a pass has learned for the succession of a copy; a field has a meaning only after its effect.
package struct SuccessionFacts: RoundFacts {
    package var done: [SuccessionEffect] = []
    @Box package var source: CopySource?
    /// Whether a job still reads the storage of a restore, so that its source is not known yet.
    package var isLooking: Bool = false
    /// The settings that the copy asks to inherit but does not get, as `backup` or `args.NAME`.
    package var untrusted: [String] = []
    package var heritage: Heritage?
    /// Whether neither the source nor the copy has an authority whose key is known.
    package var needsNewAuthority: Bool = false
    /// Whether a setting that cannot be inherited is noted in `failure`, and does not end the pass.
    package let toleratesFailure: Bool
    package var failure: RestoreFailure?
    /// Why the members cannot get the version of the source; nil if they can.
    package var upgradeRefusal: String?

    package init(toleratesFailure: Bool = false) { self.toleratesFailure = toleratesFailure }
}

/// What a source can pass on in the namespace of its copy.
package struct Heritage: Sendable {
    /// The record of the copy; the pass has a spec with the TLS that other hosts need, which this one may not have.
    package var stored: EtcdCluster
    /// The settings of the source that work with the Secrets that exist.
    package var settings: SourceSettings
    /// The settings that this record does not get.
    package var untrusted: [String] = []
    /// Whether the key of the source's authority is unknown, but the members can use its certificate.
    package var isCertificateUsable: Bool = false
    /// Whether the authorities of the source's clients are known.
    package var knowsClients: Bool = false

    package init(stored: EtcdCluster, settings: SourceSettings) { (self.stored, self.settings) = (stored, settings) }
}

/// Gives a copy the settings, certificates and users of its source, so that the same clients can connect and no others.
///
/// A copy is as protected as its original: its spec and its authority are completed from the source's record or the
/// backup's manifest before members are planned. ``Inheritance`` decides about the fields. Restores, migrations and
/// standbys all pass through here, whichever client created their records.
package enum SuccessionStep {
    package typealias Round = Step<EtcdCluster, SuccessionEffect>

    /// Completes the record of a new cluster; if the pass continues, its members can be planned.
    ///
    /// A cluster whose source is not known yet is not planned, because its members could start without TLS.
    package static func prepare(_ cluster: EtcdCluster, _ facts: SuccessionFacts) -> Round {
        var step = Round(cluster)
        guard !cluster.isDrill else { return step }
        if cluster.status.restore?.phase == .failed {
            step.next = .settled
            return step
        }
        do {
            try facts.after(.findSource)
            if facts.isLooking { step.next = .again(after: .seconds(1), because: "the storage is being read") }
            guard let source = facts.source else { return step }
            try inherit(from: source, &step, facts, isLate: false)
            guard step.next == nil else { return step }
            if let restore = cluster.spec.restore {
                if restore.migrationRef == nil, let record = source.record(withUsersOf: cluster) {
                    try facts.after(.passRootPasswords(of: record))
                }
                note(source, &step, facts)
            } else if let endpoint = source.networkEndpoint {
                // The destination of a copy of keys is compared with nothing, but it needs machines that clients reach.
                var protection = SourceProtection()
                (protection.name, protection.networkEndpoint) = (source.name, endpoint)
                step.record.status.source = protection
            }
            return step
        } catch {
            return error.step(cluster)
        }
    }

    /// Keeps the destination of a migration informed of its source, and takes the source's changes when it begins to serve.
    ///
    /// A standby can follow for months, while its source gets TLS, another authority or other users.
    package static func follow(_ cluster: EtcdCluster, _ facts: SuccessionFacts, now: Timestamp) -> Round {
        var step = Round(cluster)
        guard cluster.spec.restore?.migrationRef != nil, cluster.status.restore?.phase != .failed else { return step }
        let serves = cluster.status.restore?.phase == .succeeded
        guard !serves || cluster.status.source?.isFollowed ?? false else { return step }
        do {
            try facts.after(.findSource)
            guard let source = facts.source else {
                if serves { step.record.status.source?.isFollowed = false }
                step.record.status.conditions.removeAll { $0.type == .refillable }
                return step
            }
            try StandbyVersion.follow(source, &step, facts, at: now)
            if step.next == nil, !serves { try StandbyUser.follow(source, &step, facts) }
            guard step.next == nil else { return step }
            if serves, let failure = facts.failure {
                // The cluster has clients now; the finding shows what it lacks.
                warnOfNewAuthority(source, &step, facts)
                step.warning("SettingsNotInherited", failure.description)
            } else if serves {
                try inherit(from: source, &step, facts, isLate: true)
                guard step.next == nil else { return step }
                if let record = source.record(withUsersOf: cluster) { try facts.after(.passUsers(of: record)) }
            }
            note(source, &step, facts)
            return step
        } catch {
            return error.step(cluster)
        }
    }

    /// Stores the inherited settings in the record, and then passes the certificates on.
    private static func inherit(
        from source: CopySource, _ step: inout Round, _ facts: SuccessionFacts, isLate: Bool
    ) throws(Awaited<SuccessionEffect>) {
        let cluster = step.record
        try facts.after(.readHeritage(source))
        guard let heritage = facts.heritage else { return }
        let (stored, settings) = (heritage.stored, heritage.settings)
        let dropped = cluster.spec.restore?.without ?? source.dropped
        var copy = stored
        DestinationClaim.advance(&copy, from: source, with: settings)
        if copy.spec.restore?.inherit ?? false {
            // Users that were removed from the source must not return.
            if isLate, !dropped.contains("auth"), settings.spec.auth?.secretRef == copy.spec.auth?.secretRef,
                !StandbyUser.keepsUsers(copy, from: source), !copy.keepsDeclared("auth")
            {
                copy.spec.auth = nil
            }
            // A standby has the backups of a new cluster only until its source has a policy.
            if isLate, settings.spec.backup != nil, copy.spec.backup == .safe, !copy.keepsDeclared("backup"),
                !(dropped + heritage.untrusted).contains("backup")
            {
                copy.spec.backup = nil
            }
            copy.succeed(settings, without: dropped + heritage.untrusted)
            if !isLate { copy.protectLikeNew(without: dropped) }
        }
        let isInherited = (!copy.hasRestore || copy.spec.restore?.inherit == true) && !dropped.contains("tls")
        if isInherited, !isLate, copy.spec.tls?.automatic ?? false, heritage.isCertificateUsable,
            let name = settings.importedSecret, !copy.declares("tls")
        {
            copy.spec.tls = ClusterTLS()
            copy.spec.tls?.secretRef = LocalReference(name: name)
        }
        if copy != stored {
            try facts.after(.store(copy, replacing: stored, source: source.name))
            step.normal("SettingsInherited", "the spec has the settings of \(source.name)")
        }
        guard copy == stored, stored.metadata.generation == cluster.metadata.generation else {
            step.next = .again(after: .zero, because: "the inherited settings are stored before they are used")
            return
        }
        guard settings.spec.tls != nil, takesAuthority(cluster.spec, without: dropped, isLate: isLate) else { return }
        try facts.after(.passAuthority(of: source.record, settings))
        warnOfNewAuthority(source, &step, facts)
    }

    /// Whether a copy gets the authority of its source.
    ///
    /// A standby that does not inherit, such as one of an earlier release, keeps its own: its clients are prepared for it.
    static func takesAuthority(_ spec: EtcdClusterSpec, without dropped: [String], isLate: Bool) -> Bool {
        spec.tls?.secretRef == nil && !dropped.contains("tls") && (!isLate || spec.restore?.inherit == true)
    }

    private static func warnOfNewAuthority(_ source: CopySource, _ step: inout Round, _ facts: SuccessionFacts) {
        guard facts.needsNewAuthority else { return }
        let needed = facts.heritage?.knowsClients ?? false ? "ca.crt" : "ca.crt, tls.crt and tls.key"
        step.warning(
            "NewAuthority",
            "the key of the authority of \(source.name) is not known, so clients need \(needed) from Secret "
                + "\"\(step.record.clientSecret)\"")
    }

    /// Stores what protects the source, and warns once about each difference.
    private static func note(_ source: CopySource, _ step: inout Round, _ facts: SuccessionFacts) {
        let cluster = step.record
        let known = cluster.status.source?.shortfalls(of: cluster) ?? []
        var protection = SourceProtection(source.settings, named: source.name)
        protection.networkEndpoint = source.networkEndpoint ?? ""
        protection.isFollowed = cluster.spec.restore?.migrationRef != nil && cluster.status.restore?.phase != .succeeded
        step.record.status.source = protection
        for shortfall in protection.shortfalls(of: step.record) where !known.contains(shortfall) {
            step.warning(FindingCode.weakerThanSource.rawValue, shortfall.description)
            guard facts.untrusted.contains(shortfall.field) else { continue }
            step.warning(
                "SettingsNotInherited",
                "spec.\(shortfall.field) is not taken from the backup: it may name a file or an address, and a manifest "
                    + "is not authenticated; set it in the record, or name it in spec.restore.without")
        }
    }
}

extension CopySource {
    /// The record of the source, if the controller manages the same users in it and in a copy.
    fileprivate func record(withUsersOf copy: EtcdCluster) -> EtcdCluster? {
        copy.spec.auth?.enabled ?? false && record?.spec.auth == copy.spec.auth ? record : nil
    }
}
