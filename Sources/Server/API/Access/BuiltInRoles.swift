import Model
public import Store

public enum BuiltInRoles {
    /// Creates missing records of built-in roles, and corrects changed ones and those that cannot be read.
    ///
    /// The program's definition decides about access; the records only show it to users.
    ///
    /// - Throws: ``StoreError`` if the store cannot be written.
    public static func restore(in store: RecordStore) async throws(StoreError) {
        for role in Role.allBuiltIn {
            do throws(StoreError) {
                let found = try await store.get(Role.self, named: role.metadata.name)
                guard found.spec != role.spec || found.metadata.labels != role.metadata.labels else { continue }
                var repaired = found
                repaired.spec = role.spec
                repaired.metadata.labels = role.metadata.labels
                try await store.update(repaired)
            } catch {
                switch error {
                case .notFound: try await store.create(role)
                case .invalid: try await store.apply(role)
                default: throw error
                }
            }
        }
    }
}
