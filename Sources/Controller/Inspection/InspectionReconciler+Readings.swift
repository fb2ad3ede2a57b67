import Archive
import ControllerRuntime
import Etcd
import Inspectors
import Model
import Observers
import Plans
import Store

/// What was read from a cluster's members for one of its inspections.
enum DataReading: Sendable {
    /// What fills the database, from a snapshot.
    case keyspace(KeyspaceReport)
    /// Which keys are written, from a watch on all of them.
    case writes(WriteReport)
    /// The keys in which members differ from another one, by the name of the member; from snapshots.
    case differences([String: DataDifference])

    /// The kinds, by the names of their jobs.
    enum Kind: String, CaseIterable {
        case keyspace
        case writes
        case differences = "differing keys"

        /// The type of inspection that needs the reading.
        var inspection: InspectionType { self == .differences ? .consistency : .checkup }

        /// The name of the check that judges the reading; nil if none does.
        var check: String? {
            switch self {
            case .keyspace: KeyspaceCheck().name
            case .writes: RequestCheck().name
            case .differences: nil
            }
        }

        /// When the data in a record was read; nil if there is none.
        func time(in status: EtcdInspectionStatus) -> Timestamp? {
            switch self {
            case .keyspace: status.keyspace?.time
            case .writes: status.writes?.time
            case .differences: nil
            }
        }
    }
}

/// Inspections that need much data of members, which takes too long for a pass: a job reads it, and its end wakes the
/// inspection.
extension InspectionReconciler {
    /// A new cluster has nothing to analyse yet, and most clusters of tests are gone by then.
    private static let firstReading = Duration.seconds(600)
    /// The wait after a failed attempt.
    private static let retry = Duration.seconds(3600)

    /// How often a checkup reads data again; nil if it never does.
    private static func refresh(_ kind: DataReading.Kind, for inspection: EtcdInspection) -> Duration? {
        let settings = kind.check.flatMap { inspection.spec.checks[$0] }
        guard settings?.enabled ?? true else { return nil }
        return switch kind {
        case .keyspace: KeyspaceCheck.ages(settings).refresh
        case .writes: RequestCheck.refresh(settings)
        case .differences: nil
        }
    }

    /// The reading that a user wants now: the annotation names the check that judges it.
    static func requestedReading(_ inspection: EtcdInspection) -> DataReading.Kind? {
        guard inspection.spec.type == .checkup,
            let name = inspection.metadata.annotations[EtcdInspection.requestKey]
        else { return nil }
        return DataReading.Kind.allCases.first { $0.check == name && refresh($0, for: inspection) != nil }
    }

    /// Whether a checkup should read data again.
    static func isReadingDue(
        _ kind: DataReading.Kind, for inspection: EtcdInspection, lastFailure: Timestamp?, at now: Timestamp
    ) -> Bool {
        guard let refresh = refresh(kind, for: inspection) else { return false }
        if let lastFailure, now - lastFailure < retry { return false }
        guard let last = kind.time(in: inspection.status) else {
            return inspection.metadata.creationTimestamp.map { now - $0 >= firstReading } ?? false
        }
        return now - last >= refresh
    }

    /// Takes the results of jobs that have ended; returns their kinds.
    func takeReadings(for inspection: inout EtcdInspection, _ key: String) async -> Set<DataReading.Kind> {
        var taken: Set<DataReading.Kind> = []
        for kind in DataReading.Kind.allCases where kind.inspection == inspection.spec.type {
            var failure: EvidenceFailure?
            switch await services.readingJobs(of: kind).takeResult(of: kind.rawValue, for: inspection) {
            case .success(.keyspace(let report)): inspection.status.keyspace = report
            case .success(.writes(let report)): inspection.status.writes = report
            case .success(.differences(let differences)): inspection.status.name(differences)
            case .failure(is CancellationError), nil: continue
            case .failure(let error): failure = EvidenceFailure(.other, "\(error)")
            }
            services.observations.noteReading(failure, of: kind, at: key)
            taken.insert(kind)
        }
        return taken
    }

    /// Starts a reading for a checkup.
    func start(_ kind: DataReading.Kind, for inspection: EtcdInspection, _ backups: [EtcdBackup]? = nil) async {
        switch kind {
        case .keyspace: await readKeyspace(of: inspection, backups)
        case .writes: await watchWrites(of: inspection)
        case .differences: return
        }
    }

    /// Starts the readings that are due for a checkup.
    func startDueReadings(for inspection: EtcdInspection, _ key: String, _ backups: [EtcdBackup]?) async {
        for kind in DataReading.Kind.allCases {
            let lastFailure = services.observations.readingFailure(of: kind, at: key)?.time
            guard Self.isReadingDue(kind, for: inspection, lastFailure: lastFailure, at: .now) else { continue }
            // The others follow with their next run, so that the databases of a large fleet are not read all at once,
            // and a user's request does not wait for hundreds of watches.
            let counts = await services.readingJobs(of: kind).counts
            guard kind == .keyspace ? counts == (0, 0) : counts.waiting == 0 else { continue }
            await start(kind, for: inspection, backups)
        }
    }

    /// The newest result of a reading for a checkup, or why there is none.
    ///
    /// - Parameters:
    ///   - report: The report in the record.
    ///   - kind: The kind of the reading.
    ///   - inspection: The checkup.
    ///   - key: The name of the cluster.
    /// - Returns: The evidence for the checks.
    func evidence<Report>(
        _ report: Report?, _ kind: DataReading.Kind, for inspection: EtcdInspection, _ key: String
    ) -> Evidence<Report> {
        // No reading replaces the figures of one that was switched off, so they would keep a finding open for ever.
        guard let refresh = Self.refresh(kind, for: inspection) else { return .notAsked }
        let failure = services.observations.readingFailure(of: kind, at: key)
        guard let report, let time = kind.time(in: inspection.status) else {
            return failure.map { .failed($0.failure) } ?? .notAsked
        }
        guard let last = failure else { return .answered(report) }
        // A user who requested new figures must not take the old ones for them.
        let request = inspection.metadata.annotations[EtcdInspection.requestKey].flatMap { Timestamp($0) }
        let wasRequested = request.map { last.time >= $0 } ?? false
        // Figures that could not be refreshed twice say nothing about the present data.
        return wasRequested || Timestamp.now - time > refresh * 2 ? .failed(last.failure) : .answered(report)
    }

    // MARK: What fills the database, and which keys are written

    /// Reads a snapshot of the member that is best for backups.
    private func readKeyspace(of inspection: EtcdInspection, _ backups: [EtcdBackup]?) async {
        let (services, previous) = (services, inspection.status.keyspace)
        let (name, namespace) = (inspection.spec.clusterRef.name, inspection.metadata.namespace)
        let coldAge = KeyspaceCheck.ages(inspection.spec.checks[KeyspaceCheck().name]).cold
        await services.readings.start(DataReading.Kind.keyspace.rawValue, for: inspection) { _ in
            let cluster = try await services.store.get(EtcdCluster.self, named: name, in: namespace)
            let incarnation = cluster.status.incarnation
            let origin = try await services.origins.find(for: cluster, incarnation: incarnation)
            let stream = try await origin.client.snapshot()
            defer { stream.cancel() }
            let member = origin.description.memberName
            let snapshot = try await MemberSnapshot.receive(
                stream, from: "the snapshot of \(member)", scratch: services.archives.scratchDirectory)
            let own = (backups ?? []).filter { $0.status.incarnation == cluster.acceptedIncarnation }
            return .keyspace(
                try await .read(
                    snapshot, from: member, after: previous, marks: own.compactMap { KeyspaceMark($0) },
                    coldAge: coldAge))
        }
    }

    /// Watches all writes for a short time, at the member that is best for backups.
    private func watchWrites(of inspection: EtcdInspection) async {
        let services = services
        let (name, namespace) = (inspection.spec.clusterRef.name, inspection.metadata.namespace)
        await services.watches.start(DataReading.Kind.writes.rawValue, for: inspection) { _ in
            let cluster = try await services.store.get(EtcdCluster.self, named: name, in: namespace)
            let origin = try await services.origins.find(for: cluster, incarnation: cluster.status.incarnation)
            return .writes(try await .watch(origin.client, named: origin.description.memberName))
        }
    }

    // MARK: Which keys differ

    /// Compares the members that hold different data key by key, unless that was done already.
    ///
    /// - Returns: Whether a comparison is in progress.
    func compareKeys(
        for inspection: EtcdInspection, _ key: String, _ judgement: Judgement, _ cluster: EtcdCluster?
    ) async -> Bool {
        let known = inspection.status.evidence.differences
        let isRequested = inspection.metadata.annotations[EtcdInspection.requestKey] != nil
        let lastFailure = services.observations.readingFailure(of: .differences, at: key)?.time
        let pairs = MemberComparison.pairs(in: judgement.evidence).filter {
            isRequested || known[$0.member.member] == nil
        }
        guard let cluster, !pairs.isEmpty, isRequested || lastFailure.map({ .now - $0 >= Self.retry }) ?? true else {
            return false
        }
        let services = services
        await services.readings.start(DataReading.Kind.differences.rawValue, for: inspection) { _ in
            let target = try await services.access.target(for: cluster)
            let comparison = MemberComparison(scratch: services.archives.scratchDirectory) { url in
                try services.members.client(for: url, of: target)
            }
            return .differences(try await comparison.differences(of: pairs))
        }
        return true
    }
}

extension EtcdInspectionStatus {
    /// Adds the names of differing keys to evidence and findings.
    fileprivate mutating func name(_ differences: [String: DataDifference]) {
        var judgement = Judgement(verdict: verdict, message: message, findings: findings, evidence: evidence)
        judgement.name(differences)
        (findings, evidence) = (judgement.findings, judgement.evidence)
    }
}

extension KeyspaceMark {
    /// The revision of a backup and its time.
    fileprivate init?(_ backup: EtcdBackup) {
        guard backup.status.phase == .succeeded, let time = backup.status.startTime,
            let revision = backup.status.revision
        else { return nil }
        self.init()
        (self.time, self.revision) = (time, revision)
    }
}
