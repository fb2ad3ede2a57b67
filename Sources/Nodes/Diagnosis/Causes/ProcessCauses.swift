import Etcd
import Inspectors
import Model

extension FindingCode {
    /// The etcd of a node does not run or is suspended, and nothing is known that prevents its start.
    static let memberStopped: FindingCode = "MemberStopped"
    /// The etcd of a node ends by itself; the finding quotes its last words.
    static let memberEnds: FindingCode = "MemberEnds"
    /// The etcd of a node has reached its limit of open files, and accepts no further client.
    static let openFilesExhausted: FindingCode = "OpenFilesExhausted"
}

/// Says what is known about a member that does not serve, where no other cause explains it.
struct ProcessCauses {
    let node: NodeSituation
    /// The causes that were found before.
    let known: [NodeCause]

    private var facts: NodeFacts { node.facts }

    var all: [NodeCause] {
        let service: ServiceCauses = ServiceCauses(node: node)
        if node.serves { return [refusedLogin, exhausted, service.unheard].compactMap(\.self) }
        if let timedOut = service.timedOut { return [timedOut] }
        // A start has just shown that the member does not stay up, also if it runs at this moment.
        if facts.hasFailedToStart { return [ended ?? unexplained] }
        return [node.runs ? suspended ?? exhausted ?? unasked ?? withoutMajority : ended ?? stopped].compactMap(\.self)
    }

    private var refusedLogin: NodeCause? {
        facts.ownSighting?.refusedLogin.map { words in
            let certificate: Remedy =
                words.contains("no password user")
                ? " A user without a password needs --cert and --key, with its name as the common name." : ""
            return node.cause(
                .accessRefused, .critical, "\(node.name) serves, but refuses the login: \(words)",
                remedy:
                    "Name a user with the role root and its password: --user NAME --password-file FILE.\(certificate)",
                .advice)
        }
    }

    // MARK: etcd does not run

    private var ended: NodeCause? {
        // Before a start, the log is about the files that a plan replaces.
        guard let reason = node.exitReason, !node.machine.isPlanned || facts.hasFailedToStart else { return nil }
        // The facts show whether a port is still taken, or a disk still full.
        let isOver: Bool = [.portInUse, .diskFull].contains(reason) && !facts.hasFailedToStart
        switch reason.origin {
        case .version, .settings:
            let next: Remedy = reason.preparation.map { " Prepare the next upgrade: \($0)" } ?? ""
            return node.cause(
                .memberEnds, .critical, reason.explanation + node.lastWords,
                remedy: "\(reason.remedy) Look in \(node.settings). Then \(node.start).\(next)", .obstacle)
        case .machine: return isOver ? nil : node.hindrance(.memberEnds, reason.explanation, steps: reason.remedy)
        case .unknown: return unexplained
        // A start shows more than the log.
        case .data, .cluster, .signal: return nil
        }
    }

    /// Only known words prove damage, so after a failed start only a person can ask for new data.
    private var unexplained: NodeCause {
        let hasMajority: Bool = node.group != nil
        let isChosen: Bool = node.wishes.replaces || node.wishes.keeps && !hasMajority
        let option: [String] = isChosen ? [] : [hasMajority ? "--replace" : "--keep-data"]
        return node.cause(
            .memberEnds, .critical, "Lodestone does not know why etcd ends\(node.lastWords)",
            remedy: """
                \(node.readLog) Remove the cause, and \(node.start). After a change of the version, go back to the \
                former one. If the cause is in the data of this member, run \(node.recover(option)).
                """, facts.hasFailedToStart && !isChosen ? .obstacle : .repair)
    }

    private var stopped: NodeCause {
        var message: String = "etcd does not run, and its data is whole"
        var first: Remedy = ""
        if case .staticPod(let manifest, isParked: true) = node.machine.starter {
            message += "; its manifest \(manifest) is outside the directory of the kubelet"
        } else if let line = starterError {
            message += "; \(node.isStaticPod ? "the kubelet" : "systemd") logs \"\(line)\""
            first =
                Self.step(after: line)
        } else {
            message +=
                node.exitReason == nil
                ? "; no log shows why" : node.exitReason == .terminated ? "; it was asked to stop" : ""
        }
        return node.cause(
            .memberStopped, .critical, message + node.lastWords,
            remedy: "\(first)To start etcd, \(node.start). If it does not stay up, run `lodestone check` again.",
            .repair)
    }

    /// The last error of systemd or the kubelet; the limit of starts only follows from the one before it.
    private var starterError: String? {
        let lines: [String] = node.machine.lastWords?.starterLines ?? []
        return lines.last { !$0.contains("repeated too quickly") } ?? lines.last
    }

    /// What to do about an error of systemd or the kubelet.
    private static func step(after line: String) -> Remedy {
        if line.contains("swap on") { return "Run `swapoff -a`, and remove the swap from /etc/fstab. " }
        if line.contains("/KILL") {
            return "`dmesg --level=err,warn` shows whether etcd was killed for lack of memory. "
        }
        if line.contains("CHDIR") { return "Create the directory that WorkingDirectory= of the unit names. " }
        if line.contains("/EXEC") || line.contains("step EXEC") {
            return "Check that ExecStart= of the unit names a program for the processor of this machine. "
        }
        return "Remove that cause if it lasts. "
    }

    // MARK: etcd runs

    private var suspended: NodeCause? {
        guard let process = node.machine.process, process.isSuspended else { return nil }
        return node.cause(
            .memberStopped, .critical, "etcd (process \(process.id)) is suspended",
            remedy: "Run `kill -CONT \(shell: process.id)`.", .repair)
    }

    private var exhausted: NodeCause? {
        guard let process = node.machine.process, let limit = process.reachedFileLimit else { return nil }
        let raised: Int = max(65536, limit * 2)
        return node.cause(
            .openFilesExhausted, node.serves ? .warning : .critical,
            "etcd has used up its limit of \(limit) open files, so new clients cannot connect",
            remedy: """
                `ss --tcp --numeric --processes` shows the client with too many connections; stop it. If there is none, \
                set LimitNOFILE=\(raised) in the service that starts etcd, and \(node.restart).
                """, node.serves ? .advice : .obstacle)
    }

    /// A member that this command cannot ask may serve all others.
    private var unasked: NodeCause? {
        let own: PeerSighting? = facts.sightings.first { $0.member.matches(facts.own) }
        if let problem = own?.distrust {
            guard !known.contains(where: { [.certificateNotValid, .certificateUnfit].contains($0.finding.code) }) else {
                return nil
            }
            return node.cause(
                .accessRefused, .critical, "etcd runs and may serve, but this command cannot ask it: \(problem)",
                remedy: "Name a client certificate that etcd accepts, with --cert and --key.", .advice)
        }
        guard facts.ownSighting == nil else { return nil }
        let age: String = node.machine.process.map { " has run for \($0.age.ageText), but" } ?? ""
        return node.cause(
            .memberSilent, .critical, "etcd\(age) answers at none of its ports\(node.warnings)",
            remedy:
                "A large database takes minutes to start. \(node.readLog) Check the disk and the CPU load. If it hangs, \(node.start).",
            .repair)
    }

    private var withoutMajority: NodeCause? {
        let isExplained: Bool = known.contains { cause in
            let isOfNetwork: Bool = [.peerURLStale, .nameResolvesWrongly].contains(cause.finding.code)
            return cause.treatment == .repair || isOfNetwork && cause.finding.severity == .critical
        }
        guard !isExplained else { return nil }
        if let group = node.group {
            let isGivenUp: Bool = node.wishes.replaces || facts.outvoted.contains(facts.own.name)
            let isBlocked: Bool = !isGivenUp && facts.disk.isWhole && node.entry != nil
            return node.cause(
                .memberWithoutQuorum, .critical,
                "etcd runs, but does not serve, although \(group.names.listed) \(group.names.count == 1 ? "does" : "do")\(node.warnings)",
                remedy: """
                    Allow the other members to reach \(facts.own.peerURLs.listed) in the firewalls. \(node.readLog) If the \
                    cause is in the data of this member, run \(node.recover(node.wishes.replaces ? [] : ["--replace"])).
                    """, isBlocked ? .obstacle : .repair)
        }
        let voters: [EtcdMember] = node.listed.filter { !$0.isLearner }
        let silent: [PeerSighting] = facts.sightings.filter { seen in
            seen.cluster == nil && !seen.member.matches(facts.own) && voters.contains(where: seen.member.matches)
        }
        guard !silent.isEmpty else { return withoutLeader(among: voters.count) }
        if silent.allSatisfy(\.hasUntrustedPeerPort) { return node.distrusting(silent) }
        let names: [String] = silent.map(\.member.label)
        let reasons: [String] = Dictionary(grouping: silent) { $0.peerPortFailure ?? "no answer" }
            .map { "\($0.value.map(\.member.label).listed) (\($0.key))" }.sorted()
        let lost: [String] = silent.filter { !$0.isAlive }.map(\.member.label)
        let giveUp: Remedy =
            lost.count < names.count
            ? "" : " Only if they are permanently lost, run \(node.recover(["--gone", lost.joined(separator: ",")]))."
        return node.cause(
            .quorumLost, .critical,
            "etcd runs, but has no quorum; this machine does not reach \(reasons.joined(separator: ", nor ")); \(names.listed) may still run",
            remedy: """
                Run `lodestone check` as root on \(names.listed). If etcd runs there, allow \
                \(silent.flatMap(\.member.peerURLs).listed) in the firewalls.\(giveUp)
                """, .repair)
    }

    private func withoutLeader(among voters: Int) -> NodeCause {
        guard voters > 1 else {
            return node.cause(
                .memberSilent, .critical, "etcd is the only member and runs, but answers no client\(node.warnings)",
                remedy: "\(node.readLog) Check the disk and the CPU load. If it hangs, \(node.restart).", .repair)
        }
        let proxy: Remedy =
            node.machine.process?.proxyVariable.map {
                "etcd has the variable \($0); add the addresses of all members to NO_PROXY on each node, and \(node.restart). Otherwise: "
            } ?? ""
        return node.cause(
            .quorumLost, .critical,
            "this command reaches all \(voters) voting members, but etcd confirms no read with them\(node.warnings)",
            remedy: "\(proxy)Run `lodestone check` as root on each other node. \(node.readLog)", .repair)
    }
}
