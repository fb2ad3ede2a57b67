package import Archive
package import Crypto
import Glibc
import Hosts
import Model
package import Plans
import Store
import System
package import Transport

/// A backup of the controller in the draft of a data directory, and the steps of its restore.
package struct UnpackedController {
    package let name: SelfBackupName
    private let header: SelfBackupHeader
    private let storage: any BackupStorage
    private let keys: BackupKeyring
    private let draft: String

    /// Writes the files of the backup with a name, or of the newest one, into an empty directory.
    package init(_ backup: String?, from storage: any BackupStorage, keys: BackupKeyring, into draft: String)
        async throws
    {
        let archive: SelfBackupArchive = SelfBackupArchive(in: storage)
        let names: [SelfBackupName] = try await archive.names()
        let name: SelfBackupName = try SelfBackupName.choose(backup, among: names, in: storage.location)
        let path: String = draft + "/store.db"
        let header: SelfBackupHeader
        do {
            let descriptor: Int32 = try File.open(path, O_WRONLY | O_CREAT | O_EXCL)
            defer { close(descriptor) }
            header = try await archive.read(name, keys: keys) { try File.write($0, to: descriptor, path) }
        } catch let error as ArchiveError where error.code == .contradiction {
            // Older records lack more, so a person chooses them.
            let older: SelfBackupName? = names.first { $0 < name && $0.installation == name.installation }
            throw TerminalError(
                "\(error.subject) is damaged: \(error.detail). Nothing was restored. "
                    + (older.map { "For the backup before it, add --backup \(shell: $0.name)" }
                        ?? "No older backup exists"))
        }
        try StoreCopy.raiseRevision(of: path, by: RevisionRaise.usual)
        for (file, text) in [
            ("keys/records.key", header.recordKeys), ("api/authority.pem", header.authority),
            ("api/admin.token", header.adminToken + "\n"),
        ] {
            try File.makeDirectory(File.parent("\(draft)/\(file)"))
            try File.replace("\(draft)/\(file)", with: Array(text.utf8))
        }
        if let place = header.place {
            try File.replace("\(draft)/\(SelfBackupPlace.file)", with: place.encoded.jsonBytes)
        }
        self.name = name
        self.header = header
        self.storage = storage
        self.keys = keys
        self.draft = draft
    }

    /// Holds the unfinished work in the draft, and returns what is to be done once that is the directory `data`.
    package func prepare(for data: String, placeOptions: [String]) async throws -> RestoredFleet {
        try await withStore(in: draft) { store in
            let held: HeldRecords = HeldRecords(in: store)
            try await held.hold()
            var facts: RestoredFleet.Facts = RestoredFleet.Facts()
            facts.arguments = header.arguments
            facts.placeOptions = placeOptions
            facts.wasShared = header.isShared
            facts.held = try await held.all()
            facts.clusters = try await store.readable(EtcdCluster.self).objects
            facts.backups = try await store.readable(EtcdBackup.self).objects
            facts.releases = try await store.readable(EtcdRelease.self).objects.map(\.metadata.name)
            facts.isDirectory = { File.isDirectory($0) }
            facts.holdsData = { (try? MemberDirectory($0))?.holdsData ?? false }
            return RestoredFleet(facts, in: data)
        }
    }

    /// Fails if a controller of this fleet runs; otherwise fences it, and returns the first term of the restored one.
    package func replaceFormer(
        _ authority: CertificateAuthority, isReadOnly: Bool, _ engine: HTTPEngine,
        willWait: (Duration) async throws -> Void
    ) async throws -> Int64 {
        let secret: [UInt8] = try await withStore(in: draft) { try await SelfBackupStorage.secret(of: $0, authority) }
        let former: FormerController = FormerController(
            backups: try await withNewest(), authority: authority.certificatePEM,
            signals: ControllerSignals(in: storage, secret: secret))
        let generation: Int64 = try await former.replace(isReadOnly: isReadOnly, engine, willWait: willWait)
        return generation * ControllerSignals.termsPerGeneration
    }

    /// This backup, and the newest later one that can be read: it has the present address, interval and generation.
    private func withNewest() async throws -> [(name: SelfBackupName, header: SelfBackupHeader)] {
        let archive: SelfBackupArchive = SelfBackupArchive(in: storage)
        for later in try await archive.names() where later > name && later.installation == name.installation {
            // Only the key proves a name. Damage or a lost key may be why a person has chosen an older backup.
            do {
                return [(name, header), (later, try await archive.read(later, keys: keys, take: { _ in }))]
            } catch let error as ArchiveError where ![.storageUnavailable, .stalled].contains(error.code) {
                continue
            }
        }
        return [(name, header)]
    }

    private func withStore<Result>(
        in directory: String, _ body: (RecordStore) async throws -> Result
    ) async throws -> Result {
        let store: RecordStore = try await RecordStore.open(StoreOptions(directory: directory))
        let result: Result
        do {
            result = try await body(store)
        } catch {
            await store.close()
            throw error
        }
        await store.close()
        // SQLite keeps this file if it cannot move the last writes into the database.
        guard File.size(directory + "/store.db-wal") ?? 0 == 0 else {
            throw TerminalError("the records cannot be written to \(directory); free space there")
        }
        return result
    }
}
