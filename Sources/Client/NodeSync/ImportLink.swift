import Archive
import Crypto
import Glibc
import Model
import NodeReading
import Observers
import System
import Transport

/// The part of `import` that links this node, and invites the others.
///
/// The link is written before the node files are read, so that the first backup contains it.
struct ImportLink {
    private var link: NodeLink = NodeLink()
    private let node: String
    private let isMember: Bool
    private var programs: NodeRight.Programs = .never
    /// The tokens that this node has for a record of this name.
    private var tokens: [AccessToken] = []
    private let client: APIClient
    private let session: Session

    /// Prepares the link; nil if no files of this node describe the etcd.
    init?(_ command: ImportCommand, _ members: MemberOptions, _ connection: Connection, in session: Session) {
        guard let layout = members.layout(in: session), let etcd = members.installed,
            !layout.files.root.isEmpty || session.machine != nil
        else { return nil }
        isMember = etcd.dataDirectory != nil
        (node, client, self.session) = (etcd.name ?? NodeFiles.hostName, connection.client, session)
        (link.cluster, link.namespace, link.root) = (command.cluster, connection.namespace, layout.files.root)
        link = (try? NodeLink.read(link.path, in: layout.files)) ?? link
        (link.distribution, link.manifest) = (layout.distribution, members.distribution.manifest.map(session.path))
        if session.givenOptions.contains("timer") || !command.wantsTimer { link.wantsTimer = command.wantsTimer }
        let used: [String: String?] = [
            "ca.crt": members.authority, "tls.crt": members.certificate, "tls.key": members.key,
        ]
        link.certificates = used.compactMapValues { $0.map(session.path) }.filter {
            $0.value != etcd.clientFiles[$0.key]
        }
    }

    private var digest: String { BearerSecret.digest(of: link.controller.token) }

    /// Writes the link; nil, with a warning, if the user or the machine does not allow one.
    func saved(for record: EtcdCluster, _ command: ImportCommand, _ plan: ImportPlan, isOnNode: Bool) async throws
        -> ImportLink?
    {
        var next: ImportLink = self
        do {
            try await next.chooseToken(for: record.metadata, command, isOnNode: isOnNode)
            let engine: HTTPEngine = HTTPEngine()
            defer { engine.shutdown() }
            // The controller judges later lists.
            if link.peers.isEmpty || !link.lineage.contains(plan.clusterID) {
                next.link.peers = NodeSyncAnswer.Peer.list(
                    of: await NodeSync.members(of: plan.target, on: engine) ?? [])
            }
            next.link.note(clusterID: plan.clusterID)
            next.link.keepsFiles = record.spec.backup?.nodeFiles != nil
            try next.link.save()
            return next
        } catch  where !Task.isCancelled {
            try session.warnOnce(
                "this node is not linked, so run the import again after each renewal and upgrade; or let an administrator run "
                    + "\(record.metadata.command("node invite \(link.cluster)")) (\(error))")
            return nil
        }
    }

    /// Keeps a valid token, because earlier backups contain it.
    private mutating func chooseToken(for record: ObjectMeta, _ command: ImportCommand, isOnNode: Bool) async throws {
        let all: [AccessToken] = try await client.records(Self.query())
        tokens = all.filter { $0.spec.user == NodeRight(of: node, in: record).user }
        let valid: NodeRight? = tokens.first { $0.spec.digest == digest && $0.state(at: session.now()) == .active }
            .flatMap { NodeRight(user: $0.spec.user, groups: $0.spec.groups) }
        let secret: String = valid == nil ? BearerSecret.make() : link.controller.token
        link.controller = try await ControllerRoute.of(command.connection.kubeconfig(in: session), with: client)
        link.controller.token = secret
        programs = valid?.programs ?? .never
        if programs == .never, isOnNode, command.protection.location != nil { programs = .onSameMachine }
        if session.givenOptions.contains("take-etcd") { programs = command.protection.takesEtcd ? .anywhere : .never }
        if valid == nil { _ = try await client.create(token(in: record).document, Self.query(), dryRun: true) }
    }

    private static func query(_ token: AccessToken? = nil) -> RecordQuery {
        RecordQuery(AccessToken.kind, namespace: nil, name: token?.metadata.name)
    }

    private func token(in record: ObjectMeta) -> AccessToken {
        var right: NodeRight = NodeRight(of: node, in: record)
        right.programs = programs
        return right.token(digest: digest)
    }

    /// Enters the node and its token into the record.
    func fill(_ record: inout EtcdCluster) {
        let name: String = token(in: record.metadata).metadata.name
        record[node: node].token = name
        record[node: node].member = isMember ? node : ""
    }

    /// Gives the link its right, which needs the uid of the stored record.
    func grant(for record: EtcdCluster) async throws {
        let wanted: AccessToken = token(in: record.metadata)
        for old in tokens where old.spec != wanted.spec { _ = try await client.delete(Self.query(old)) }
        if !tokens.contains(where: { $0.spec == wanted.spec }) {
            _ = try await client.create(wanted.document, Self.query())
        }
    }

    /// Removes the link and its token if a failed import has left no record.
    func withdraw(unless query: RecordQuery) async throws {
        guard try await client.find(query) == nil else { return }
        LinkGuard.unlink(link.path)
        _ = try await client.delete(Self.query(token(in: ObjectMeta(name: link.cluster, namespace: link.namespace))))
    }

    /// Sets up the timer, and prints the command for each other node.
    func finish(_ query: RecordQuery, output: OutputFormat) async throws {
        try await SyncTimer(for: link, in: session).provide()
        let record: EtcdCluster = try EtcdCluster(answer: try await client.get(query))
        let inviter: NodeInviter = NodeInviter(record: record, route: link.controller, client: client, session: session)
        let others: [String] = try await inviter.unlinked()
        guard link.keepsFiles, !others.isEmpty else { return }
        // The secrets stay out of standard error, which is often logged.
        guard !output.isDocument else {
            return try session.console.note(
                "to link the other nodes, run \(record.metadata.command("node invite \(link.cluster)"))")
        }
        for line in try await inviter.invite(others) { try session.console.print("  \(line)") }
    }
}
