import Etcd
import Glibc
import Inspectors
import Model
import NodeReading

/// `lodestone recover`: repairs the member of this node, or creates a cluster again from what is left or from its past.
struct RecoverCommand: Command {
    /// The name of the record; nil on a node whose user has given none.
    var named: String?
    var source: String?
    var revisionBump: Int?
    var past: PastOptions = PastOptions()
    var dataDirectory: String?
    var isApproved = false
    var isDryRun = false
    var timeout = Duration.seconds(1800)
    var output = OutputFormat.table
    var waits: Bool = true
    var connection = ConnectionOptions()
    var node: NodeRecoveryOptions = NodeRecoveryOptions()

    var cluster: String { named ?? "" }

    static let name = "recover"
    static let summary = "Repair the member on this node, or a cluster that has lost most members"
    static let discussion = """
        On a node of an Imported cluster, run the command as root, with --here or without a name. It needs no controller.
        It asks the other members, this disk and the storage, shows the loss and its plan, and asks before it acts. It
        stops and starts a static Pod or a service of systemd itself, and prints the steps for k3s and RKE2.

        If a majority serves, this member joins it again. Otherwise, name the lost members with --gone: this member then
        starts a new cluster from the newest data, and the same command brings each further node in. An erased node gets
        its files from the backups, also at a new address. Former data is kept. After an interruption, run it again.

        Before a disk is set aside, it is compared write by write with the data that will count. If two histories both have
        writes of their own, the command shows them side by side, and you choose with --join, --keep-data or --replace.
        Without one of these options, --yes accepts no measured loss.

        A Local cluster whose majority lost its data cannot serve by itself. The command compares what is left: the
        data of every member, the newest backup and its change log. It shows what each choice loses, and asks before it
        changes anything.

        The cluster keeps its name and its endpoints. Its members are created from the chosen data, and clients reach
        them after the data was verified. The former data stays in quarantine. Its gateways follow, and end their watches
        as compacted.

        A loss is exact, a minimum with the time at which it was seen, or unknown. Unless nothing is lost for certain,
        the revision is increased and older ones are compacted, so that watchers get an error and read everything again.

        The members that still run are stopped while their data is compared. The request is refused while a quorum
        serves, or can serve again without any loss.

        The members of spec.learners are choices too, and have the users and the leases. No write waits for a learner, so
        its loss is a minimum or unknown unless enough voting members are left. Remove machines that are lost with
        "lodestone host remove --force". If no other machine fits, the voting members are created on the learners' machines.
        A cluster that other machines reached never gets a loopback address; the command fails if no other one is left.

        To set a Local cluster back, name a state with --at-time or --at-revision. The command shows the loss, asks, and
        backs up the present state. The members serve until the earlier state was built once, and then start with it at
        their endpoints, with a raised revision and today's users.

        To set an Imported cluster back, name a state with --at-time, --at-revision or --from. The command prints a
        "lodestone restore member" for each member's machine, and waits. When the restored cluster answers, the record
        accepts it, and the command waits for its members, its first backup and its change log. You can also run the
        command after you have restored and started the members.
        """
    static let operands: [Operand<RecoverCommand>] = [
        Operand(
            "CLUSTER", \.named, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster; optional on a node")
    ]
    static let options: [CommandOption<RecoverCommand>] =
        [
            CommandOption(
                "from", \.source, placeholder: "NAME",
                "Member or backup to use, by default the one with the least loss; on a node, the location of the backups"
            ),
            CommandOption(
                "revision-bump", \.revisionBump, placeholder: "NUMBER",
                "Add this number to the revision instead of \(RevisionRaise.usual); 0 keeps the revision"),
            CommandOption(
                "data-dir", \.dataDirectory, placeholder: "DIRECTORY",
                "For an Imported cluster: data directory of its members, for the printed commands; by default, they find it on each machine"
            ),
            CommandOption("yes", short: "y", \.isApproved, "Do not ask"),
            CommandOption("dry-run", \.isDryRun, "Show the choices, but do not create the cluster again"),
            CommandOption(
                "wait", \.waits, "Wait until the cluster serves; --wait=false returns when the work has begun"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
            CommandOption("output", short: "o", \.output, "Format of the choices"),
        ] + pastOptions + shared

    private static let pastOptions: [CommandOption<RecoverCommand>] =
        PastOptions.options.filter { $0.name != "from-backup" }.map { $0.within(\.past) }

    private static let shared: [CommandOption<RecoverCommand>] =
        NodeRecoveryOptions.options.map { $0.within(\RecoverCommand.node) }
        + ConnectionOptions.options.map { $0.within(\RecoverCommand.connection) }
    static let examples = [
        CommandExample("lodestone recover prod --here", "Repair the member on this node."),
        CommandExample(
            "lodestone recover prod --gone cp1,cp3 --from /mnt/backups --key-file keys.yaml",
            "Start the cluster again on this node after two others were lost."),
        CommandExample(
            "lodestone recover orders --dry-run", "Show what is left of a cluster and what each choice loses."),
        CommandExample(
            "lodestone recover orders --from orders-2 --yes", "Use the data of one member without a question."),
        CommandExample("lodestone recover orders --at-time 20m", "Set a Local cluster back by 20 minutes."),
        CommandExample(
            "lodestone recover prod --at-time 2026-11-21T14:00:00Z",
            "Print the steps that set an Imported cluster back to a time, and confirm the result."),
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func complaint() -> String? {
        if past.time != nil || past.revision != nil, let complaint = past.complaint { return complaint }
        let isValid = (0...1_000_000_000_000).contains(revisionBump ?? 0)
        return isValid ? node.complaint : "\"--revision-bump\" must be from 0 to 1000000000000"
    }

    func run(in session: Session) async throws -> ExitCode {
        // If only the first choices are read, the cluster is created again nevertheless.
        let session = session.forSeveralChanges
        if isForNode(in: session) {
            guard past.point == nil, dataDirectory == nil else {
                throw CommandFailure(
                    "on a node, the command takes the newest state and finds the data itself; for another one, use `lodestone restore member`",
                    code: .usage)
            }
            return try await NodeRecovery.run(self, in: session)
        }
        let own: [NodeDescription] = ownMembers(in: session)
        let isLinked: Bool = !own.isEmpty && session.machine.flatMap { link(in: $0) } != nil
        let found: RecoveryRecord
        do {
            found = try await RecoveryRecord(of: cluster, try await self.connection.connect(in: session))
        } catch let error as APIError where !own.isEmpty && error.exitCode == .unreachable {
            let hasNoController: Bool =
                self.connection.kubeconfig ?? self.connection.context == nil
                && (try? self.connection.kubeconfig(in: session)) == nil
            if isLinked || hasNoController { return try await NodeRecovery.run(self, in: session) }
            // The name may be that of a cluster elsewhere.
            throw CommandFailure(
                "\(error)\nto repair the member on this machine without the controller, add --here", code: .unreachable)
        }
        let connection: Connection = found.connection
        if found.record.spec.provider == .imported {
            // Without an option that only a repair takes, this is the last step of `restore member`.
            let urls: [String] = found.members.flatMap(\.clientURLs) + found.record.spec.endpoints
            if isApproved || isDryRun, own.count(where: { $0.isReached(at: urls) }) == 1 {
                return try await NodeRecovery.run(self, in: session)
            }
            return try await ImportedRecovery(command: self, connection: connection, session: session).run()
        }
        if past.point != nil {
            return try await LocalSetBack(command: self, record: found.record, connection: connection, session: session)
                .run()
        }
        if let complaint = past.complaint { throw CommandFailure(complaint, code: .usage) }
        let request = RecoveryRequest(self, connection: connection, session: session)
        let surveyed = try await request.make(
            .survey, progress: { _ in ("Survey", 0, "comparing the data that is left") })
        let choices = surveyed.status.recovery?.choices ?? []
        try show(choices, session)
        let chosen: RecoveryChoice? = choices.first { $0.revision != nil && (source == nil || $0.name == source) }
        let hasNewerCopy: Bool = try await NewerCopies.warn(
            for: surveyed, at: chosen?.revision, connection, in: session)
        guard let choice = chosen else {
            if source == nil, let storage = choices.first(where: { $0.isUnreadStorage }) {
                throw CommandFailure("no data of etcdcluster/\(cluster) was found; \(storage.message)")
            }
            throw CommandFailure(
                source.map { "\"\($0)\" is none of the choices for etcdcluster/\(cluster)" }
                    ?? "no data of etcdcluster/\(cluster) is left, and it has no backup; restore a copy with \"lodestone "
                    + "restore --from-file\"")
        }
        let isDecided: Bool = choice.lacksWritesOf.isEmpty || source != nil
        if isDecided, let bump = choice.revisionBump(wish: request.revisionBump) {
            try session.console.note(
                "the revision will be increased by \(bump) and compacted, so that watchers read everything again "
                    + "(--revision-bump)")
        }
        guard !isDryRun else { return .success }
        guard isDecided else {
            let names: [String] = [choice.name] + choice.lacksWritesOf
            throw CommandFailure(
                "\(names.listed) have different histories, and each choice may lose writes; nothing was changed"
                    + names.map { "\nto keep the writes of \($0.inert), add --from \(shell: $0)" }.joined())
        }
        let isUnattended: Bool = isApproved && source == nil
        if isUnattended, hasNewerCopy {
            throw CommandFailure(
                "another cluster has newer data, so \"--yes\" chooses nothing; to lose those writes, add --from \(shell: choice.name)"
            )
        }
        if isUnattended, choice.hasUnreadRival(among: choices) {
            throw CommandFailure(
                "the storage could not be read, so \"--yes\" chooses nothing; repair it, and run the command again\n"
                    + "if it is lost, but a member or a copy has that data, add --from \(shell: choice.name)")
        }
        let question = "Create etcdcluster/\(cluster) again from \(choice.consequence)?"
        guard try isApproved || session.console.ask(question, to: "recover") else {
            try session.console.note("nothing was changed")
            return .failure
        }
        try await request.recover(from: choice.name, formerly: surveyed)
        return .success
    }

    /// The link of a node to the named cluster, or its only one.
    func link(in files: NodeFiles) -> NodeLink? {
        let links: [NodeLink] = NodeLink.all(in: files).filter {
            $0.cluster == named ?? $0.cluster && $0.namespace == connection.namespace ?? $0.namespace
        }
        return links.count == 1 ? links.first : nil
    }

    /// Whether the command line asks for the member of this machine.
    private func isForNode(in session: Session) -> Bool {
        named == nil || NodeRecoveryOptions.options.contains { session.givenOptions.contains($0.name) }
            || source.map { $0.hasPrefix("/") || $0.hasPrefix(".") || LocationOptions.isRemote($0) } ?? false
    }

    /// The members of this machine that have settings; none if an option asks for the steps of `restore member`.
    private func ownMembers(in session: Session) -> [NodeDescription] {
        guard past.point == nil, past.incarnation == nil, source == nil, dataDirectory == nil, waits,
            !output.isDocument, geteuid() == 0, let machine = session.machine
        else { return [] }
        return NodeMembers(on: machine).repairable
    }

    private func show(_ choices: [RecoveryChoice], _ session: Session) throws {
        switch output {
        case .name: for choice in choices where choice.revision != nil { try session.console.print(choice.name) }
        case .json, .yaml: try session.console.write(output.text(of: choices.encoded))
        case .table, .wide:
            for line in RecoveryTable(choices).lines(session.console.paint) { try session.console.print(line) }
        }
    }
}

struct RecoveryTable {
    // The time is not that of a client's last write: etcd also changes its database when it starts or stops.
    private var table = TextTable(
        ["FROM", "REVISION", "LOST REVISIONS", "LOST KEYS", "KEYS", "FILE CHANGED", "MESSAGE"],
        rightAligned: [1, 2, 3, 4])

    init(_ choices: [RecoveryChoice]) {
        for choice in choices {
            let isUsable = choice.revision != nil
            let figures = [
                choice.revision.map { String($0) }, choice.text(ofLoss: choice.lostRevisions),
                choice.text(ofLoss: choice.lostKeys), choice.keys.map { String($0) },
            ]
            let message = [choice.sighting, choice.message].filter { !$0.isEmpty }.joined(separator: "; ")
            table.add(
                [TextTable.Cell(choice.name, isUsable ? nil : .dim)] + figures.map { TextTable.Cell($0 ?? "-") }
                    + [TextTable.Cell(choice.time.map { "\($0.wholeSeconds)" } ?? "-"), TextTable.Cell(message)])
        }
    }

    func lines(_ paint: Paint) -> [String] { table.lines(paint) }
}

extension RecoveryChoice {
    /// A figure of the loss, with its certainty; nil if the data cannot be used.
    fileprivate func text(ofLoss count: Int64?) -> String? {
        guard revision != nil else { return nil }
        guard let count, count > 0 || loss == .exact else { return "unknown" }
        return loss == .exact ? "\(count)" : "at least \(count)"
    }

    /// Up to when the loss is known; empty if it is exact.
    fileprivate var sighting: String {
        guard loss != .exact, let seenTime, let seenRevision else { return "" }
        return "revision \(seenRevision) was seen at \(seenTime), and later writes are unknown"
    }

    /// The choice and its loss, as the end of a question.
    fileprivate var consequence: String {
        let what = isBackup ? "backup \(name)" : "the data of \(name)"
        guard let lostRevisions, lostRevisions > 0 else {
            return loss == .exact ? "\(what), without a loss" : "\(what), with an unknown loss"
        }
        let seen = loss == .exact ? "" : seenTime.map { ", seen at \($0)" } ?? ""
        return "\(what), and lose \(text(ofLoss: lostRevisions) ?? "") \(lostRevisions == 1 ? "revision" : "revisions")"
            + "\(seen) (keys that are lost or set back: \(text(ofLoss: lostKeys) ?? ""))"
    }
}
