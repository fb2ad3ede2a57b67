package import Archive
package import Crypto
import Model
import Plans
package import Store
import Synchronization

/// The storage of the controller's own backups.
///
/// It is opened at its first use, and again after each error.
package final class SelfBackupStorage: Sendable {
    private let open: @Sendable () async throws -> any BackupStorage
    private let secret: [UInt8]
    private let opened: Mutex<(any BackupStorage)?> = Mutex(nil)

    /// When the signals were last listed; nil if the next check must list them.
    let listed: Mutex<ContinuousClock.Instant?> = Mutex(nil)

    package init(secret: [UInt8], open: @escaping @Sendable () async throws -> any BackupStorage) {
        (self.secret, self.open) = (secret, open)
    }

    /// The secret of ``ControllerSignals``, which all controllers of a fleet and their successors have.
    ///
    /// The namespace is created with the store, so a controller that has lost only its records gets another secret.
    package static func secret(of store: RecordStore, _ authority: CertificateAuthority) async throws -> [UInt8] {
        let record: Record = try await store.get(RecordID(Namespace.kind, namespace: "", name: "default"))
        let key: String = authority.privateKeyPEM.filter { !$0.isWhitespace }
        return HMACSHA256.code(of: try record.decoded(as: Namespace.self).metadata.uid, key: Array(key.utf8))
    }

    func use(_ body: (SelfBackupArchive, ControllerSignals) async throws -> Void) async throws {
        let storage: any BackupStorage = if let known = opened.withLock({ $0 }) { known } else { try await open() }
        opened.withLock { $0 = storage }
        do {
            try await body(SelfBackupArchive(in: storage), ControllerSignals(in: storage, secret: secret))
        } catch {
            opened.withLock { $0 = nil }
            listed.withLock { $0 = nil }
            throw error
        }
    }
}

extension ControllerSignals {
    func fence() async throws -> ControllerFence {
        let found: [Signal: Set<Int64>] = try await read()
        return ControllerFence(
            generations: found[.generation] ?? [], questions: found[.question] ?? [], answers: found[.answer] ?? [])
    }
}
