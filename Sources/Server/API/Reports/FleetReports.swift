import Model
import Report
import Store

/// The status of the fleet for all readers of the API, built at most once a second.
actor FleetReports {
    /// Without a reader for this long, the records and reports are dropped; they are a copy of the whole fleet.
    private static let keptTime: Duration = .seconds(10)

    private let store: RecordStore
    private let findings: @Sendable () async -> [Finding]
    private let selfBackup: @Sendable () -> SelfBackupReport?
    private let now: @Sendable () -> Timestamp
    private var records: FleetRecords?
    private var built: [ReportScope: StatusReport] = [:]
    /// The reading of the records that all readers wait for.
    private var reading: Task<Result<Void, StoreError>, Never>?
    /// How long it took to read the records and to build reports from them.
    private var work = Duration.zero
    /// When the records were read.
    private var start = ContinuousClock.now
    /// When they are read again.
    private var end: ContinuousClock.Instant { start + (work > .zero ? ReportPace.pause(after: work) : .zero) }

    init(
        store: RecordStore, findings: @escaping @Sendable () async -> [Finding],
        selfBackup: @escaping @Sendable () -> SelfBackupReport?, now: @escaping @Sendable () -> Timestamp
    ) {
        self.store = store
        self.findings = findings
        self.selfBackup = selfBackup
        self.now = now
    }

    /// Returns the report on a part of the fleet.
    ///
    /// - Throws: the errors of reading the records.
    func report(_ scope: ReportScope) async throws(StoreError) -> StatusReport {
        if let reading {
            try await reading.value.get()
        } else if end <= .now {
            let reading = Task { await read() }
            self.reading = reading
            let result = await reading.value
            self.reading = nil
            try result.get()
        }
        if let report = built[scope] { return report }
        guard let records else { return try await self.report(scope) }
        let start = ContinuousClock.now
        var selected: FleetRecords = scope.selection(of: records)
        if scope.hasFindings { selected.selfBackup = selfBackup() }
        let report: StatusReport = selected.report(at: now())
        built[scope] = report
        work += .now - start
        return report
    }

    /// Lets the next report read the records again.
    func expire() async {
        _ = await reading?.value
        work = .zero
    }

    private func read() async -> Result<Void, StoreError> {
        let start = ContinuousClock.now
        do throws(StoreError) {
            // One record that cannot be read must not hide the others.
            let records = FleetRecords.ofFleet(
                clusters: try await store.shownClusters(at: now()),
                inspections: try await store.readable(EtcdInspection.self).objects,
                backups: try await store.readable(EtcdBackup.self).objects,
                migrations: try await store.readable(EtcdMigration.self).objects,
                gateways: try await store.readable(EtcdGateway.self).objects, findings: await findings()
            ).with(try await store.readable(EtcdRollout.self).objects)
            (self.records, built, work, self.start) = (records, [:], .now - start, .now)
            Task { [weak self, readAt = self.start] in
                try? await Task.sleep(for: Self.keptTime)
                await self?.drop(readAt: readAt)
            }
            return .success(())
        } catch {
            return .failure(error)
        }
    }

    private func drop(readAt: ContinuousClock.Instant) {
        guard readAt == start, reading == nil else { return }
        (records, built, work) = (nil, [:], .zero)
    }

    func namespaces() async throws(StoreError) -> [String] {
        try await store.list(Namespace.self).map(\.metadata.name)
    }
}
