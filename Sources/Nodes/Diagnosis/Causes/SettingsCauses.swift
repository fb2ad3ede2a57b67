import Etcd
import Inspectors
import Model

extension FindingCode {
    /// The program of etcd or the user of its service does not exist on a node.
    static let serviceIncomplete: FindingCode = "ServiceIncomplete"
    /// The settings of a member name another data directory than the one with its data.
    static let dataDirectoryDiffers: FindingCode = "DataDirectoryDiffers"
    /// The kubelet of a node has several manifests for etcd.
    static let manifestsDuplicated: FindingCode = "ManifestsDuplicated"
}

/// Finds the settings that keep etcd from starting, or do harm at its next start.
struct SettingsCauses {
    let node: NodeSituation

    private static let force: String = "force-new-cluster"

    private var machine: MachineFacts { node.machine }

    var all: [NodeCause] { lacks + [forced, dangerous, changedDirectory, misplacedData, copies].compactMap(\.self) }

    private var lacks: [NodeCause] {
        machine.lacks.compactMap { lack in
            switch lack {
            case .mount: nil
            case .program(let path):
                node.hindrance(
                    .serviceIncomplete, "\(path) does not exist",
                    steps: "Install \(machine.etcdVersion.map { "etcd \($0)" } ?? "the former version of etcd") there.")
            case .rightToExecute(let path):
                node.hindrance(
                    .serviceIncomplete, "\(path) may not be executed",
                    steps: "Run `chmod a+x \(shell: path)`; its file system must not have the option noexec.")
            case .user(let name):
                node.hindrance(
                    .serviceIncomplete, "the user \(name) of the service does not exist",
                    steps: "Run `useradd --system \(shell: name)`.")
            }
        }
    }

    private var forced: NodeCause? {
        // A recovery that writes the files of the node turns the flag off in them.
        guard machine.flags[Self.force] == "true", !machine.isPlanned else { return nil }
        let others: [String] = node.knownMembers.filter { !$0.hasID(of: node.facts.own) }.map(\.label)
        // The checkup reads the command line of the process, which only a restart changes.
        let restarts: Bool = node.runs && (machine.process?.arguments[Self.force] != nil || node.isStaticPod)
        let isCurable: Bool = node.isRepairable && (!restarts || node.mayRestart)
        let remove: Remedy =
            "Run \(node.recover())\(isCurable ? "" : " when all members serve"); it turns the flag off."
        return node.cause(
            .flagsDangerous, others.isEmpty ? .warning : .critical,
            "--\(Self.force) is set in \(node.settings): the next start of etcd removes "
                + (others.isEmpty ? "each member that has joined by then" : "\(others.listed) from the cluster"),
            remedy: "Do not restart etcd or this machine. \(node.isRepairable ? remove : "Remove the flag first.")",
            isCurable ? .cure(.setFlags([Self.force: "false"], restarts: restarts)) : .advice)
    }

    /// The checkup reports the flags on the command line.
    private var dangerous: NodeCause? {
        let hidden: [String] = DangerousFlags.all(in: machine.flags).filter { danger in
            danger.flag != Self.force && machine.process?.arguments[danger.flag] != machine.flags[danger.flag]
        }.map(\.reason)
        guard node.serves, !hidden.isEmpty else { return nil }
        return node.cause(
            .flagsDangerous, .warning, hidden.joined(separator: "; "),
            remedy: "Correct \(node.settings), and restart etcd while all other members serve.", .advice)
    }

    private var changedDirectory: NodeCause? {
        guard let database = machine.process?.otherDatabase, !machine.isPlanned else { return nil }
        let treatment: NodeCause.Treatment = node.wishes.replaces ? .repair : .obstacle
        let used: String = database.split(separator: "/").dropLast(3).map { "/\($0)" }.joined()
        // The paths of a Pod are those inside it.
        guard used != machine.dataDirectory, !node.isStaticPod || used != machine.flags["data-dir"] else {
            // Files that are simply gone are lost data.
            guard node.facts.disk.identity != nil, !node.facts.disk.isDeleted else { return nil }
            return node.cause(
                .dataDirectoryDiffers, .critical,
                "etcd runs with other data than \(used) has now, as after a mount or a restore beneath it",
                remedy: """
                    To keep what it serves, save that first with "lodestone snapshot save". To use the data on the disk, \
                    \(node.restart).
                    """, treatment)
        }
        return node.cause(
            .dataDirectoryDiffers, .critical,
            "etcd runs with the data in \(used), but its next start uses \(machine.dataDirectory)",
            remedy: """
                Do not restart etcd or this machine. Set the data directory in \(node.settings) back to \(used), unless \
                you mean to use the other data.
                """, treatment)
    }

    /// etcd starts empty after its directory has changed, or after a restore to the wrong level.
    private var misplacedData: NodeCause? {
        // A member that hides its revision may have keys.
        let revision: Int64? = node.facts.ownSighting?.revision ?? node.facts.disk.reach
        let isEmpty: Bool = revision.map { $0 == 1 } ?? (node.facts.ownSighting == nil)
        guard isEmpty, machine.process?.otherDatabase == nil,
            let other = machine.otherData.max(by: { $0.value < $1.value })
        else { return nil }
        // If no member serves, that directory may have the only data, so it comes before the advice to restore.
        return node.cause(
            .dataDirectoryDiffers, node.group == nil ? .critical : .warning,
            "\(machine.dataDirectory) has no keys, but \(other.key) has the data of an etcd at revision \(other.value)",
            remedy:
                "If that is the data of \(node.name), stop etcd, set its data directory in \(node.settings) to \(other.key), and start it.",
            .advice)
    }

    private var copies: NodeCause? {
        guard !machine.manifestCopies.isEmpty else { return nil }
        return node.cause(
            .manifestsDuplicated, node.serves ? .warning : .critical,
            "the kubelet also reads \(machine.manifestCopies.listed), and may start etcd with these settings",
            remedy:
                "Run `mv --backup=numbered \(shell: ShellCommand(arguments: machine.manifestCopies)) /etc/kubernetes/`.",
            node.serves ? .advice : .obstacle)
    }
}
