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

/// Performs the effects of an inspection.
struct InspectionExecutor: EffectExecutor {
    let observations: ObservationBoard
    let boards: ReadingBoards
    let origins: BackupOrigins
    /// The directory for snapshots while they are read.
    let scratch: String

    func perform(_ effect: InspectionEffect, for inspection: EtcdInspection) async {
        switch effect {
        case .noteReading(let kind, let failure): observations.noteReading(failure, of: kind, at: inspection.clusterKey)
        case .read(let kind): await start(kind, for: inspection, nil)
        case .readIfFree(let kind, let backups):
            // The others follow with their next run, so that the databases of a large fleet are not read all at once,
            // and a user's request does not wait for hundreds of watches.
            let counts = await boards[kind].counts
            if kind == .keyspace ? counts == (0, 0) : counts.waiting == 0 {
                await start(kind, for: inspection, backups)
            }
        case .compareKeys(let members, let evidence, let cluster):
            let pairs = MemberComparison.pairs(in: evidence).filter { members.contains($0.member.member) }
            await boards.snapshots.start(
                KeyComparisonJob(cluster: cluster, pairs: pairs, origins: origins, scratch: scratch), for: inspection)
        case .remember(let memory): observations.put(memory, for: inspection.metadata.uid, at: inspection.clusterKey)
        }
    }

    private func start(_ kind: DataReading.Kind, for inspection: EtcdInspection, _ backups: [EtcdBackup]?) async {
        let job = CheckupReading(
            kind: kind, inspection: inspection, backups: backups ?? [], origins: origins, scratch: scratch)
        await boards[kind].start(job, for: inspection)
    }
}

/// Reads a snapshot, or watches all writes for a short time, at the member that is best for backups.
private struct CheckupReading: Job {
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
        let stream = try await origin.client.snapshot()
        defer { stream.cancel() }
        let snapshot = try await MemberSnapshot.receive(stream, from: "the snapshot of \(member)", scratch: scratch)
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
private struct KeyComparisonJob: Job {
    let cluster: EtcdCluster
    let pairs: [MemberComparison.Pair]
    let origins: BackupOrigins
    let scratch: String

    var name: String { DataReading.Kind.differences.rawValue }

    @concurrent func run(_ handle: JobHandle<Never>) async throws -> DataReading {
        let target = try await origins.access.target(for: cluster)
        let comparison = MemberComparison(scratch: scratch) { try origins.finder.client(for: $0, of: target) }
        return .differences(try await comparison.differences(of: pairs))
    }
}
