import Archive
import ControllerRuntime
import Etcd
import Inspectors
import Model
import Observers
import Plans
import Store

/// The boards of the jobs that read data for inspections.
struct ReadingBoards: Sendable {
    let snapshots: JobBoard<Never, DataReading>
    let watches: JobBoard<Never, DataReading>

    subscript(kind: DataReading.Kind) -> JobBoard<Never, DataReading> { kind == .writes ? watches : snapshots }
}

/// Reads a snapshot, or watches all writes for a short time, at the member that is best for backups.
struct CheckupReading: Job {
    let kind: DataReading.Kind
    let inspection: EtcdInspection
    let backups: [EtcdBackup]
    let origins: BackupOrigins
    let scratch: String

    var name: String { kind.rawValue }

    @concurrent func run(_ handle: JobHandle<Never>) async throws -> DataReading {
        let cluster = try await origins.store.get(
            EtcdCluster.self, named: inspection.spec.clusterRef.name, in: inspection.metadata.namespace)
        let origin = try await origins.find(for: cluster, incarnation: cluster.status.incarnation)
        let member = origin.description.memberName
        guard kind == .keyspace else { return .writes(try await .watch(origin.client, named: member)) }
        let isRequested: Bool = inspection.metadata.annotations[EtcdInspection.requestKey] != nil
        let snapshot = try await MemberSnapshot.read(
            origin.client.reading(as: isRequested ? .awaited : .scheduled), named: member, scratch: scratch)
        let own = backups.filter { $0.status.incarnation == cluster.acceptedIncarnation }
        return .keyspace(
            try await .read(
                snapshot, from: member, after: inspection.status.keyspace, marks: own.compactMap(Self.mark),
                coldAge: KeyspaceCheck.ages(inspection.spec.checks[KeyspaceCheck().name]).cold))
    }

    /// The revision of a backup and its time.
    private static func mark(of backup: EtcdBackup) -> KeyspaceMark? {
        guard backup.status.phase == .succeeded, let time = backup.status.startTime,
            let revision = backup.status.revision
        else { return nil }
        var mark = KeyspaceMark()
        (mark.time, mark.revision) = (time, revision)
        return mark
    }
}

/// Compares the members that hold different data key by key.
struct KeyComparisonJob: Job {
    let cluster: EtcdCluster
    let pairs: [MemberVerdict.Pair]
    let origins: BackupOrigins
    let scratch: String

    var name: String { DataReading.Kind.differences.rawValue }

    @concurrent func run(_ handle: JobHandle<Never>) async throws -> DataReading {
        let target = try await origins.access.target(for: cluster)
        let comparison = MemberComparison(scratch: scratch) {
            try origins.finder.client(for: $0, of: target).reading(as: .needed)
        }
        return .differences(try await comparison.differences(of: pairs))
    }
}
