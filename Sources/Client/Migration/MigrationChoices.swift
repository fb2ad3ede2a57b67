import Model

extension MigrationMethod: OptionValue {}
extension MigrationFreeze: OptionValue {}
extension MigrationConflictPolicy: OptionValue {}

extension MigrationFreeze {
    /// The freeze for a source that has users, so that no alarm may freeze it; nil for a source without them.
    ///
    /// A user may lack the right to read these records; the controller then names the remedy.
    static func withUsers(for spec: EtcdMigrationSpec, _ connection: Connection) async throws -> MigrationFreeze? {
        let (client, namespace, source): (APIClient, String, String) = (
            connection.client, connection.namespace, spec.sourceRef.name
        )
        do {
            guard let found = try await client.find(RecordQuery(EtcdCluster.kind, namespace: namespace, name: source)),
                (try? EtcdCluster(answer: found))?.spec.auth != nil
            else { return nil }
            let hasGateway: Bool = try await client.list(RecordQuery(EtcdGateway.kind, namespace: namespace)).items
                .contains { (try? EtcdGateway(answer: $0))?.clusterName == source }
            return hasGateway && spec.movesGateways ? .gateway : MigrationFreeze.none
        } catch let error as APIError where error.hidesKind {
            return nil
        }
    }
}
