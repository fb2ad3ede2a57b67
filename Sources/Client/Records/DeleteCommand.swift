import System
import Manifests
import Model
import Synchronization

/// `lodestone delete`: deletes records.
struct DeleteCommand: Command {
    var targets: [String] = []
    var files: [String] = []
    var isRecursive = false
    var selector: String?
    var ignoresMissing = false
    var waits = true
    var timeout = Duration.seconds(120)
    var isDryRun = false
    var unprotects = false
    var connection = ConnectionOptions()

    static let name = "delete"
    static let summary = "Delete records"
    static let discussion = """
        The command does not ask for confirmation.

        Local cluster: its members stop. Their data is quarantined, or deleted if the deletionPolicy of the cluster is
        Delete. Imported cluster: only the record is deleted, the cluster itself does not change. Backup: the stored
        data is kept, unless the deletionPolicy of the EtcdBackup is Delete.

        A Local cluster with data and a gateway with clients are protected, unless their spec.deletionProtection is
        false. A Secret with the keys of backups or with the certificate authority of a cluster is protected too.
        --unprotect removes this protection first.

        The deletion of a Local cluster waits for the machines of its members. If one never returns, run "lodestone host
        remove NAME --force". The ports of the members stay unused while their data is in quarantine, and for at least a
        day, unless no others are free.
        """
    static let operands: [Operand<DeleteCommand>] = [
        Operand(
            "KIND[/NAME] [NAME]", \.targets, completing: .targets, "Records to delete: \"ec orders\" or \"ec/orders\"")
    ]
    static let options: [CommandOption<DeleteCommand>] =
        [
            CommandOption(
                "filename", short: "f", \.files, placeholder: "FILE",
                "File or directory with manifests, or -; deletes the records that they declare"),
            CommandOption("recursive", short: "R", \.isRecursive, "Read subdirectories too"),
            CommandOption(
                "selector", short: "l", \.selector, placeholder: "LABELS",
                "Delete all records of the kind that have these labels, such as team=a"),
            CommandOption("ignore-not-found", \.ignoresMissing, "Do not fail if a record does not exist"),
            CommandOption("wait", \.waits, "Wait until the records are deleted; --wait=false returns at once"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
            CommandOption(
                "unprotect", \.unprotects,
                "First remove the deletion protection of clusters, gateways, backup keys and authorities"),
            CommandOption("dry-run", \.isDryRun, "Show what would be deleted"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone delete ec orders", "Delete a cluster and wait until its members have stopped."),
        CommandExample("lodestone delete backups -l run=test --dry-run", "Show which backups a label would delete."),
        CommandExample(
            "lodestone delete -f manifests/quickstart/", "Delete all records that the manifests of a directory declare."
        ),
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func complaint() -> String? {
        switch (targets.isEmpty, files.isEmpty) {
        case (true, true): "name records (KIND NAME) or manifests (-f FILE)"
        case (false, false): "name either records or manifests, not both"
        case (true, false) where selector != nil: "\"--selector\" needs a kind, and cannot be used with manifests"
        case _ where unprotects && isDryRun: "\"--unprotect\" and \"--dry-run\" cannot be used together"
        default: nil
        }
    }

    func run(in session: Session) async throws -> ExitCode {
        let session = session.forSeveralChanges
        let (client, queries) = try await self.queries(in: session)
        var remaining: [RecordQuery] = []
        var failures: [String] = []
        for query in queries {
            let reference = "\(query.kind.singular)/\(query.name ?? "")"
            do {
                // Warnings about the spec are of no use for a record that is deleted.
                if unprotects { try await unprotect(query, client.warning { _ in }) }
                let answer = try await client.delete(query, dryRun: isDryRun)
                try session.console.print("\(reference) deleted\(isDryRun ? " (dry run)" : "")")
                if answer["kind"]?.string == query.kind.name { remaining.append(query) }
            } catch let error as APIError where error.isNotFound {
                if !ignoresMissing { failures.append("\(error)") }
            } catch APIError.refused(let status) where status.code != 401 {
                // The others are deleted nevertheless.
                failures.append("\(APIError.refused(status))")
            }
        }
        if waits, !isDryRun {
            for query in remaining {
                try await session.console.waiting(for: "the deletion of \(query.kind.singular)/\(query.name ?? "")") {
                    try await waitUntilGone(query, client, session)
                }
            }
        }
        guard failures.isEmpty else { throw CommandFailure(failures.joined(separator: "\n")) }
        return .success
    }

    private func unprotect(_ query: RecordQuery, _ client: APIClient) async throws {
        // The record goes next, so this change does not belong in its manifest.
        let client: APIClient = client.warning { _ in }
        switch query.kind {
        case EtcdCluster.kind:
            _ = try await client.change(query) { (cluster: inout EtcdCluster) in
                cluster.spec.deletionProtection = false
            }
        case EtcdGateway.kind:
            _ = try await client.change(query) { (gateway: inout EtcdGateway) in
                gateway.spec.deletionProtection = false
            }
        case Secret.kind:
            _ = try await client.change(query) { (secret: inout Secret) in
                secret.metadata.annotations[Secret.deletionProtection] = "false"
            }
        default: break
        }
    }

    private func queries(in session: Session) async throws -> (APIClient, [RecordQuery]) {
        if files.isEmpty {
            let named = try await RecordTargets.read(targets, command: Self.name, asking: self.connection, in: session)
            try named.requireNames(or: selector, command: Self.name)
            let connection = try await connection.connect(in: session)
            return (connection.client, try await named.queries(selectedBy: selector, connection, session))
        }
        let sources = try ManifestFiles.read(files, recursive: isRecursive, in: session)
        let connection = try await connection.connect(in: session)
        let manifests = try self.connection.manifests(
            in: sources, namespace: connection.namespace, session, isDeletion: true)
        let nameless = manifests.filter(\.name.isEmpty).map {
            $0.problem(at: "metadata.generateName", "does not say which record to delete; delete it by its name")
        }
        guard nameless.isEmpty else { throw ManifestError(nameless) }
        // The order is the reverse of apply, so that a record is deleted before those it refers to.
        let queries = ApplyCommand.ordered(manifests).reversed().map {
            RecordQuery($0.kind.kind, namespace: $0.namespace, name: $0.name)
        }
        return (connection.client, queries)
    }

    private func waitUntilGone(_ query: RecordQuery, _ client: APIClient, _ session: Session) async throws {
        let reference = "\(query.kind.singular)/\(query.name ?? "")"
        let limit = timeout
        try await withTimeLimit(limit) {
            CommandFailure("\(reference) is not deleted after \(limit.goText). The deletion continues", code: .timedOut)
        } _: {
            guard let record = try await client.find(query) else { return }
            let uid = record[path: "metadata", "uid"]
            let start = record[path: "metadata", "resourceVersion"]?.string ?? ""
            try await RecordFollower(client: client, query: query).follow(from: start) { event in
                // A record with the same name and another UID is a new one: the old one is deleted.
                event.kind == .deleted || event.object[path: "metadata", "uid"] != uid
            }
        }
    }
}
