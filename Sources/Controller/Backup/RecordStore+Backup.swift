import Model
import Store

extension RecordStore {
    /// Creates the record of a backup, unless an interrupted pass has done so.
    func request(_ backup: EtcdBackup) async throws(StoreError) {
        do {
            try await create(backup)
        } catch {
            guard case .alreadyExists = error else { throw error }
        }
    }
}
