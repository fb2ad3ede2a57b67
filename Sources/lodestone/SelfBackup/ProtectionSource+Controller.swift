import API
import Archive
import Build
import Client
import Controller
import Model
import Report
import System

extension ProtectionSource {
    init(
        _ service: ControllerService, _ basis: ControllerService.Basis,
        ownBackup: @escaping @Sendable () -> SelfBackupReport?
    ) throws {
        self.init()
        let check: StorageTester = StorageTester(store: basis.store, archives: try service.archives(basis))
        storageProblem = { await check.problem(of: $0, for: $1, planned: $2) }
        if let placed = basis.placedSelfBackup { placeSelfBackup = { try await placed.move(beside: $0) } }
        let directory: String = try service.backupDirectory(in: basis.data)
        let options: SelfBackupOptions = service.command.selfBackup
        let fixed: BackupStorageSpec? = options.location.isEmpty ? nil : options.access.outline(of: options.location)
        setup = {
            var setup: ControllerSetup = ControllerSetup()
            (setup.isQuickBuild, setup.backupDirectory) = (Version.isQuickBuild, directory)
            setup.mounts = String(decoding: (try? File.read("/proc/self/mounts")) ?? [], as: UTF8.self)
            let place: SelfBackupPlace? = basis.placedSelfBackup?.place
            (setup.ownBackup, setup.ownStorage) = (ownBackup() ?? SelfBackupReport(.unknown), place?.storage ?? fixed)
            setup.ownKeys = place.map { ObjectMeta(name: $0.keySecret, namespace: $0.namespace) }
            setup.ownKeyID = place?.keyID
            return setup
        }
    }
}
