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
        func find(_ name: String) async throws -> EtcdCluster? {
            try await client.find(RecordQuery(EtcdCluster.kind, namespace: namespace, name: name))
                .flatMap { try? EtcdCluster(answer: $0) }
        }
        do {
            guard let found = try await find(source) else { return nil }
            let copy: EtcdCluster? = spec.method.restoresDestination ? try await find(spec.destinationRef.name) : nil
            guard hasUsers(found, copy: copy) else { return nil }
            let hasGateway: Bool = try await client.list(RecordQuery(EtcdGateway.kind, namespace: namespace)).items
                .contains { (try? EtcdGateway(answer: $0))?.clusterName == source }
            return hasGateway && spec.movesGateways ? .gateway : MigrationFreeze.none
        } catch let error as APIError where error.isForbidden {
            return nil
        }
    }

    /// Whether the records show that a source requires users.
    ///
    /// A root that logs in with a certificate needs no `spec.auth`. The snapshot from which the source or its standby
    /// was restored shows the users then.
    static func hasUsers(_ source: EtcdCluster, copy: EtcdCluster?) -> Bool {
        source.spec.auth != nil || source.status.restore?.authEnabled == true
            || copy?.spec.restore?.migrationRef != nil && copy?.status.restore?.authEnabled == true
    }
}
