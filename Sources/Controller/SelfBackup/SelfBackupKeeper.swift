package import Archive
import ControllerRuntime
package import Model
import Plans
package import Store
import Synchronization
import System
package import Telemetry
import Threads

/// Backs up the records, their keys and the credentials of the API.
///
/// Of several controllers, the leader runs it.
package final class SelfBackupKeeper: Component {
    package let name: String = "self-backup"
    package let successors: SuccessorWatch
    private let store: RecordStore
    private let location: String
    private let interval: Duration
    private let retention: RetentionPolicy
    private let readKeys: @Sendable () async throws -> BackupKeyring
    /// What the process knows for a restore: its address, its options and the credentials of its API.
    private let describe: @Sendable () -> SelfBackupHeader
    /// Nil while another controller leads.
    private let schedule: Mutex<SelfBackupSchedule?> = Mutex(nil)

    private var logger: Logger { successors.logger }

    package init(
        store: RecordStore, successors: SuccessorWatch, location: String, interval: Duration,
        retention: RetentionPolicy,
        readKeys: @escaping @Sendable () async throws -> BackupKeyring,
        describe: @escaping @Sendable () -> SelfBackupHeader
    ) {
        self.store = store
        self.successors = successors
        self.location = location
        self.interval = interval
        self.retention = retention
        self.readKeys = readKeys
        self.describe = describe
    }

    package var findings: [Finding] { schedule.withLock { $0?.finding(at: .now) }.map { [$0] } ?? [] }

    package var report: SelfBackupReport { schedule.withLock { $0?.report(at: .now) } ?? SelfBackupReport(.pending) }

    package var metrics: [MetricFamily] {
        guard let known = schedule.withLock({ $0 }), known.isFailing || known.lastSuccess != nil else { return [] }
        return [
            MetricFamily(
                "lodestone_self_backup_failing", "Whether the last backup of the controller itself has failed: 1 or 0.",
                samples: [MetricSample(known.isFailing ? 1 : 0)]),
            MetricFamily(
                "lodestone_self_backup_last_success_timestamp_seconds",
                "When the controller last backed itself up; missing until the first backup after its start.",
                samples: known.lastSuccess.map { [MetricSample(Double($0.secondsSinceEpoch))] } ?? []),
        ]
    }

    package func run() async {
        var plan: SelfBackupSchedule = SelfBackupSchedule(
            interval: interval, location: location, start: .now)
        schedule.withLock { [plan] in $0 = plan }
        repeat {
            let now: Timestamp = .now
            do {
                let outline: [String] = try await outline()
                guard plan.isDue(outline, at: now) else { continue }
                try await backUp(at: now)
                plan.succeed(outline, at: now)
            } catch {
                guard !Task.isCancelled else { return }
                logger.warning("The controller cannot back itself up", ["error": .text("\(error)")])
                plan.fail("\(error)", at: now)
            }
            schedule.withLock { [plan] in $0 = plan }
        } while (try? await Task.sleep(for: plan.pause)) != nil
    }

    func outline() async throws -> [String] {
        func all<Object: Resource>(_ type: Object.Type) async throws -> [Object] {
            try await store.readable(type).objects
        }
        var rights: [ObjectMeta] = try await all(AccessToken.self).map(\.metadata)
        rights += try await all(Role.self).map(\.metadata)
        rights += try await all(RoleBinding.self).map(\.metadata)
        rights += try await all(Secret.self).map(\.metadata)
        // A namespace has the grants of its records.
        rights += try await all(Namespace.self).map(\.metadata)
        // The record of a machine admits its agent; its status changes all the time.
        let machines: [String] = try await all(EtcdHost.self).map(\.metadata.uid)
        return try await SelfBackupSchedule.outline(all(EtcdCluster.self), all(EtcdMigration.self))
            + SelfBackupSchedule.outline(ofRights: rights) + machines
    }

    func backUp(at now: Timestamp) async throws {
        let keys: BackupKeyring = try await readKeys()
        try await successors.check()
        let directory: String = store.directory + "/scratch/self-backup"
        // The next backup removes what stays.
        defer { try? File.removeTree(directory) }
        let copy: (revision: Int64, keys: [UInt8]) = try await BlockingTask.run { [store] in
            try File.removeTree(directory)
            try File.makeDirectory(directory)
            return try StoreCopy.write(store, to: directory + "/store.db")
        }
        try await successors.storage.use { archive, signals in
            let name: SelfBackupName = SelfBackupName(
                time: now, generation: successors.generation ?? 0, revision: copy.revision,
                installation: signals.installation)
            let names: [SelfBackupName] = try await archive.store(
                header(copy.keys, hasBell: signals.hasBell), records: directory + "/store.db", as: name, keys: keys)
            logger.info("The controller has backed itself up", ["backup": .text(name.name)])
            do {
                try await archive.prune(after: name, among: names, by: retention)
            } catch {
                logger.warning("Old backups of the controller cannot be removed", ["error": .text("\(error)")])
            }
        }
    }

    private func header(_ recordKeys: [UInt8], hasBell: Bool) -> SelfBackupHeader {
        var header: SelfBackupHeader = describe()
        header.checkInterval = hasBell ? successors.listingInterval : successors.interval
        header.bellInterval = hasBell ? successors.bellInterval : nil
        header.recordKeys = String(decoding: recordKeys, as: UTF8.self)
        return header
    }
}
