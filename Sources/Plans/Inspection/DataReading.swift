import Inspectors
package import Model

/// What was read from a cluster's members for one of its inspections.
package enum DataReading: Sendable {
    /// What fills the database, from a snapshot.
    case keyspace(KeyspaceReport)
    /// Which keys are written, from a watch on all of them.
    case writes(WriteReport)
    /// The keys in which members differ from another one, by the name of the member; from snapshots.
    case differences([String: DataDifference])

    /// Why data could not be read, and when.
    package struct Failure: Sendable {
        let failure: EvidenceFailure
        let time: Timestamp

        package init(_ failure: EvidenceFailure, at time: Timestamp) { (self.failure, self.time) = (failure, time) }
    }

    /// The kinds, by the names of their jobs.
    package enum Kind: String, CaseIterable, Sendable {
        case keyspace
        case writes
        case differences = "differing keys"

        /// The type of inspection that needs the reading.
        package var inspection: InspectionType { self == .differences ? .consistency : .checkup }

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

/// Decides when inspections read much data of members, which takes too long for a pass.
///
/// A job reads a snapshot into a scratch file or watches the writes for a short time, and its end wakes the inspection.
/// The live keyspace is never scanned.
enum ReadingPlan {
    /// A new cluster has nothing to analyse yet, and most clusters of tests are gone by then.
    private static let firstReading = Duration.seconds(600)
    /// The wait after a failed attempt.
    static let retry = Duration.seconds(3600)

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

    /// The newest result of a reading for a checkup, or why there is none.
    ///
    /// - Parameters:
    ///   - report: The report in the record.
    ///   - kind: The kind of the reading.
    ///   - inspection: The checkup.
    ///   - failure: Why the last reading failed; nil if it succeeded.
    ///   - now: The present time.
    /// - Returns: The evidence for the checks.
    static func evidence<Report>(
        _ report: Report?, _ kind: DataReading.Kind, for inspection: EtcdInspection, failure: DataReading.Failure?,
        at now: Timestamp
    ) -> Evidence<Report> {
        // No reading replaces the figures of one that was switched off, so they would keep a finding open for ever.
        guard let refresh = Self.refresh(kind, for: inspection) else { return .notAsked }
        guard let report, let time = kind.time(in: inspection.status) else {
            return failure.map { .failed($0.failure) } ?? .notAsked
        }
        guard let last = failure else { return .answered(report) }
        // A user who requested new figures must not take the old ones for them.
        let request = inspection.metadata.annotations[EtcdInspection.requestKey].flatMap { Timestamp($0) }
        let wasRequested = request.map { last.time >= $0 } ?? false
        // Figures that could not be refreshed twice say nothing about the present data.
        return wasRequested || now - time > refresh * 2 ? .failed(last.failure) : .answered(report)
    }
}
