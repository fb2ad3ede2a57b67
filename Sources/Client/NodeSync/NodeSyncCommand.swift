import Archive
import Model
import NodeReading

/// `lodestone node sync`: keeps the controller's copy of this node current.
struct NodeSyncCommand: Command {
    var servers: [String] = []
    var place: NodePlace = NodePlace()
    var isDryRun: Bool = false

    static let name: String = "node sync"
    static let summary: String = "Send the present certificate, files and etcd of this node to the controller"
    static let discussion: String = """
        Run the command as root on a node that "import" or "node join" has linked. It needs no kubeconfig. The timer
        lodestone-node-sync.timer runs it every 5 minutes.

        Changed files cause a backup. The controller takes a renewed client certificate after it has connected with it.
        It takes the node's etcd for trial restores only if it runs on this machine, or after --take-etcd.

        After a recovery, the record follows the restored cluster and the node's address, unless its own cluster still
        serves. A node with the data of any other cluster changes nothing, and is reported.
        """
    static let options: [CommandOption<NodeSyncCommand>] = [
        CommandOption("server", \.servers, placeholder: "URL", "New URL of the controller, which the node then keeps"),
        NodePlace.option.within(\.place),
        CommandOption("dry-run", \.isDryRun, "Read the files, but send nothing"),
    ]
    static let examples: [CommandExample] = [
        CommandExample("lodestone node sync", "Send renewed certificates now."),
        CommandExample("lodestone node sync --server https://10.0.0.9:7420", "Follow a controller that has moved."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let files: NodeFiles = try place.files(in: session)
        let paths: [String] = try NodeLink.paths(in: files)
        guard !paths.isEmpty else {
            throw CommandFailure(
                "this node is not linked to a cluster; \"lodestone node invite CLUSTER\" prints the command that links it"
            )
        }
        var failure: (any Error)?
        for path in paths {
            do {
                try await sync(try NodeLink.read(path, in: files), in: session)
            } catch  where !Task.isCancelled {
                // One link must not stop the others.
                if let failure { try session.warnOnce("\(failure)") }
                failure = error
            }
        }
        if let failure { throw failure }
        return .success
    }

    private func sync(_ link: NodeLink, in session: Session) async throws {
        let lines: [String] =
            isDryRun
            ? [
                "etcdcluster/\(link.cluster): \((try NodeSync.request(for: link).request.node.files.count).counted("file")) would be sent (dry run)"
            ]
            : try await NodeSync(session: session).run(link, servers: servers)
        session.result?.add([
            "cluster": .string(link.cluster), "namespace": .string(link.namespace), "messages": lines.encoded,
        ])
        for line in lines { try session.console.print(line) }
    }
}
