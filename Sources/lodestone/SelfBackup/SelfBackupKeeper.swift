import API
import Archive
import Build
import Client
import Controller
import ControllerRuntime
import Crypto
import Model
import Plans
import Store
import Synchronization
import System
import Telemetry
import Threads
import Transport

/// Backs up the records, their keys and the credentials of the API.
///
/// Of several controllers, the leader runs it.
final class SelfBackupKeeper: Component {
    let name: String = "self-backup"
    let successors: SuccessorWatch
    private let service: ControllerService
    private let store: RecordStore
    private let credentials: APICredentials
    private let url: OwnURL
    /// Nil while another controller leads.
    private let schedule: Mutex<SelfBackupSchedule?> = Mutex(nil)

    private var options: SelfBackupOptions { service.command.selfBackup }

    /// Nil if the options ask for no backups.
    init?(
        _ service: ControllerService, _ basis: ControllerService.Basis, _ credentials: APICredentials,
        term: @escaping @Sendable () -> Int64?
    ) async throws {
        let options: SelfBackupOptions = service.command.selfBackup
        guard !options.location.isEmpty else { return nil }
        let secret: [UInt8] = try await SelfBackupStorage.secret(of: basis.store, credentials)
        let storage: SelfBackupStorage = SelfBackupStorage(secret: secret) {
            var access: LocationOptions = options.access
            let grants: StorageGrants = service.command.storages.grants(
                environment: service.session.environment, engine: basis.engine)
            (access.rcloneConfiguration, access.encryptions) = (grants.rcloneConfiguration, grants.encryptions)
            return try access.storage(
                at: options.location, scratch: basis.data + "/scratch/self-staging", basis.engine, in: service.session)
        }
        successors = SuccessorWatch(
            storage: storage, interval: options.checkInterval, data: basis.data, term: term, logger: service.logger)
        (self.service, store, self.credentials, url) = (service, basis.store, credentials, basis.ownURL)
    }

    var findings: [Finding] { schedule.withLock { $0?.finding(at: .now) }.map { [$0] } ?? [] }

    var metrics: [MetricFamily] {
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

    func run() async {
        var plan: SelfBackupSchedule = SelfBackupSchedule(
            interval: options.interval, location: options.location, start: .now)
        schedule.withLock { [plan] in $0 = plan }
        repeat {
            let now: Timestamp = .now
            do {
                let outline: [String] = SelfBackupSchedule.outline(
                    try await store.readable(EtcdCluster.self).objects,
                    try await store.readable(EtcdMigration.self).objects)
                guard plan.isDue(outline, at: now) else { continue }
                try await backUp(at: now)
                plan.succeed(outline, at: now)
            } catch {
                guard !Task.isCancelled else { return }
                service.logger.warning("The controller cannot back itself up", ["error": .text("\(error)")])
                plan.fail("\(error)", at: now)
            }
            schedule.withLock { [plan] in $0 = plan }
        } while (try? await Task.sleep(for: plan.pause)) != nil
    }

    private func backUp(at now: Timestamp) async throws {
        let keys: BackupKeyring = try SnapshotOptions.keys(inFile: options.keyFile, in: service.session)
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
            try await archive.store(header(copy.keys), records: directory + "/store.db", as: name, keys: keys)
            service.logger.info("The controller has backed itself up", ["backup": .text(name.name)])
            do {
                try await archive.prune(after: name, by: options.retention)
            } catch {
                service.logger.warning("Old backups of the controller cannot be removed", ["error": .text("\(error)")])
            }
        }
    }

    private func header(_ recordKeys: [UInt8]) -> SelfBackupHeader {
        var header: SelfBackupHeader = SelfBackupHeader()
        (header.writer, header.url) = ("lodestone \(Version.current)", url.text)
        header.arguments = Array(CommandLine.arguments.drop { $0 != ControllerCommand.name }.dropFirst())
        (header.isShared, header.checkInterval) = (service.command.records.place == .etcd, options.checkInterval)
        header.recordKeys = String(decoding: recordKeys, as: UTF8.self)
        header.authority = credentials.authority.certificatePEM + credentials.authority.privateKeyPEM
        header.adminToken = credentials.adminToken
        return header
    }
}
