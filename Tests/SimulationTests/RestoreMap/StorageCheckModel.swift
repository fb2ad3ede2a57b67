import Model

@testable import Plans

/// The jobs that check storages; each follows its ``StorageCheck`` at once.
final class StorageCheckModel {
    private unowned let controller: ControllerModel
    let jobs: Board<Never, StorageCheck>

    init(_ controller: ControllerModel) {
        self.controller = controller
        jobs = controller.addBoard(waking: controller.clusters.loop)
    }

    func storage(_ spec: BackupStorageSpec, of cluster: EtcdCluster) -> ModelStorage {
        let copy = cluster.spec.backup?.copies.first { $0.storage == spec }
        return copy.map { controller.backups.copies[$0.name] } ?? controller.world.storage(spec)
    }

    func start(_ order: CheckOrder, for cluster: EtcdCluster) {
        jobs[cluster].start(order.former.job) { [unowned self] in
            var check = StorageCheck(order)
            while let action = check.next { check.take(Result { try answer(action, order, cluster) }) }
            return check
        }
    }

    private func answer(_ action: StorageCheck.Action, _ order: CheckOrder, _ cluster: EtcdCluster) throws
        -> StorageCheck.Answer
    {
        let (storage, incarnation) = (storage(order.former.storage, of: cluster), order.former.incarnation)
        try storage.requireAnswer()
        switch action {
        case .fill(let hole, let index):
            let donor = self.storage(order.donors[index], of: cluster)
            try donor.requireAnswer()
            storage.copyLog(of: incarnation, from: donor) { $0.after < hole.through && $0.through > hole.after }
            let isFilled = storage.reach(of: incarnation, from: hole.after) >= hole.through
            return isFilled ? .done : .bad(.missing, "the other storage lacks them too")
        case .refill(let hole):
            guard let keys = controller.world.raft(of: cluster)?.state.keys, keys.revision >= hole.through,
                controller.backups.logs.hasHistory
            else { throw BackupFailure(.compacted, "the revision is compacted") }
            storage.segments.removeAll { $0.incarnation == incarnation && $0.harm != nil && $0.overlaps(hole) }
            let log = storage.intactParts(of: incarnation)
            var segment = ModelStorage.Segment(
                incarnation: incarnation, revisions: hole,
                time: log.first { $0.revisions.after == hole.through }?.time ?? controller.life.now)
            segment.notBefore = log.first { $0.revisions.through == hole.after }?.time ?? Life.start
            storage.segments.append(segment)
            return .done
        case .list: return .listed(listing(of: incarnation, cluster.metadata.name, in: storage))
        case .readBackup(let name, _):
            return storage.file(name)?.isDamaged ?? false ? .bad(.damaged, "the checksum is wrong") : .done
        case .readSegment(let revisions):
            guard let segment = storage.log(of: incarnation).first(where: { $0.revisions == revisions }) else {
                return .bad(.missing, "it does not exist")
            }
            if let harm = segment.harm { return .bad(harm, "the segment is \(harm)") }
            var reading = StorageCheck.Reading()
            for part in segment.recorded {
                let own = part.revisions
                reading.changes.append((own.after + 1, part.time))
                reading.completeTime = part.notBefore == nil ? part.time : nil
                guard let notBefore = part.notBefore else { continue }
                var gap = RestoreGap(.timesUnknown, "caught up", after: own.after, through: own.through)
                (gap.from, gap.to) = (notBefore, part.time)
                reading.caughtUp.append(gap)
            }
            return .read(reading)
        }
    }

    private func listing(of incarnation: String, _ cluster: String, in storage: ModelStorage) -> StorageCheck.Listing {
        var listing = StorageCheck.Listing()
        for file in storage.files where file.hasManifest && file.owner.incarnation == incarnation {
            let figures = file.figures
            var backup = StorageContents.Backup(
                file.name, revision: figures.heldRevision, started: figures.startTime, finished: figures.finishTime)
            backup.etcdVersion = figures.etcdVersion
            listing.contents.backups.append(backup)
            listing.modified[file.name] = file.writeTime
            guard file.loss != nil else { continue }
            listing.contents.faults.append(
                RestoreGap(.damaged, "the size is wrong", ofBackup: file.name, revision: figures.heldRevision))
        }
        listing.contents.segments = storage.log(of: incarnation).map(\.revisions)
        listing.objects = storage.log(of: incarnation).map(\.object)
        return listing
    }
}

extension RestoreMapStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, _ controller: ControllerModel) -> Facts {
        guard cluster.status.backup != nil else { return nil }
        var facts = RestoreMapFacts(
            controller.store.backups(of: cluster), of: cluster, defaultDirectory: ModelStorage.defaultDirectory,
            recording: controller.backups.logs.recording(of: cluster), at: pass.now)
        for job in facts.maps.map(\.job) { facts.jobs[job] = controller.backups.storageChecks.jobs[cluster].peek(job) }
        for job in facts.maps.map(\.mergeJob) { facts.merges[job] = controller.backups.merges.state(of: job, cluster) }
        return facts
    }

    static func perform(
        _ effect: RestoreMapEffect, for cluster: EtcdCluster, noting _: inout Facts, _ controller: ControllerModel
    ) {
        switch effect {
        case .check(let order): controller.backups.storageChecks.start(order, for: cluster)
        case .end(let job): controller.backups.storageChecks.jobs[cluster].cancel(job)
        case .merge(let order, let map): controller.backups.merges.start(order, in: map, for: cluster)
        case .endMerge(let job): controller.backups.merges.end(job, of: cluster)
        case .verify(let record):
            controller.store.backups.edit(record.name) { $0.metadata.annotations = record.metadata.annotations }
        case .withdraw(let record): controller.store.backups.edit(record.name) { $0.status = record.status }
        case .create(let backup):
            controller.life.count("a gap is followed by a backup")
            controller.store.backups.create(backup)
        }
    }

    static func isRoutine(_ effect: RestoreMapEffect) -> Bool {
        switch effect {
        case .check, .end, .merge, .endMerge: true
        case .verify, .create, .withdraw: false
        }
    }
}
