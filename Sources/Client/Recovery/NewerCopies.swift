import Inspectors
import Model

/// The standbys that may have writes which a recovery of their source would lose.
enum NewerCopies {
    /// One warning for each such standby of a Local cluster; the revision of the chosen data is nil if none is left.
    static func warnings(for cluster: EtcdCluster, at revision: Int64?, among migrations: [EtcdMigration]) -> [String] {
        StandbyCopy.all(of: cluster, among: migrations)
            .filter { $0.ownWrites(beside: revision, kinship: .sameHistory).mayExist }
            .map { $0.warning(beside: revision) }
    }

    /// Reads the migrations and prints the warnings; returns whether a standby is known to be newer.
    static func warn(
        for cluster: EtcdCluster, at revision: Int64?, _ connection: Connection, in session: Session
    ) async throws -> Bool {
        let all: [String] = warnings(for: cluster, at: revision, among: try await migrations(connection, in: session))
        for warning in all { try session.warnOnce(warning) }
        return !all.isEmpty
    }

    /// The migrations of the namespace; a user who lacks the right to read them gets a warning instead.
    static func migrations(_ connection: Connection, in session: Session) async throws -> [EtcdMigration] {
        let query: RecordQuery = RecordQuery(EtcdMigration.kind, namespace: connection.namespace)
        do {
            return try await connection.client.list(query).items.map(EtcdMigration.init(answer:))
        } catch let error as APIError where error.isForbidden {
            try session.warnOnce("you may not list migrations, so it is unknown whether a standby has newer data")
            return []
        }
    }
}
