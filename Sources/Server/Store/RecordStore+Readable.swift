public import Model

/// A stored record that does not match its type, for example because another version of lodestone wrote it.
public struct UnreadableRecord: Sendable, Equatable {
    /// The kind, namespace and name.
    public let id: RecordID
    public let reason: String
}

extension RecordStore {
    /// Returns the records of a type that can be read, and separately those that cannot.
    ///
    /// This is for callers that only show records. To decide what may be removed, use ``list(_:in:labels:)``: it fails,
    /// because data of a record that is left out would seem to belong to no record.
    public func readable<Object: Resource>(
        _ type: Object.Type
    ) async throws(StoreError) -> (objects: [Object], unreadable: [UnreadableRecord]) {
        var objects: [Object] = []
        var unreadable: [UnreadableRecord] = []
        for record in try await records(StoreQuery(Object.kind)) {
            do throws(StoreError) {
                objects.append(try record.decoded(as: Object.self))
            } catch {
                unreadable.append(UnreadableRecord(id: record.id, reason: "\(error)"))
            }
        }
        return (objects, unreadable)
    }

    /// Returns all clusters, those that cannot be read in unknown state.
    public func shownClusters(at now: Timestamp) async throws(StoreError) -> [EtcdCluster] {
        let found = try await readable(EtcdCluster.self)
        return found.objects
            + found.unreadable.map { record in
                var cluster = EtcdCluster()
                cluster.metadata = ObjectMeta(name: record.id.name, namespace: record.id.namespace)
                cluster.status.phase = .unknown
                cluster.status.conditions.set(
                    Condition(.ready, .unknown, reason: "Unreadable", message: record.reason), at: now,
                    generation: nil)
                return cluster
            }
    }
}
