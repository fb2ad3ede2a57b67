import Diagnosis
import Etcd
import Archive
import Inspectors
import Model
import NodeReading
import Observers
import Transport

/// `lodestone check`: checks any etcd cluster once, without a controller.
struct CheckCommand: Command {
    var members = MemberOptions()
    var only: InspectionChoice?
    var timeout = Duration.seconds(30)
    var threshold = ReportCommand.Threshold.warning
    var output = OutputFormat.table
    var scratch = "/var/tmp"
    var holdLimit: Duration = HoldRule.standardLimit

    /// The time for each inspection if the member of this node has just been silent; the user waits for the cause.
    private static let timeoutInOutage: Duration = .seconds(9)
    /// The least time between two observations of the counters; it is enough if they show no sign of trouble.
    private static let shortWindow: Duration = .seconds(1)
    /// The time for which the counters are watched after such a sign.
    private static let window: Duration = .seconds(5)
    /// The time for a single check, in which a disk that takes a second for each write shows enough slow ones.
    private static let longWindow: Duration = .seconds(10)

    static let name = "check"
    static let summary = "Run all inspections on any etcd cluster, without a controller"
    static let discussion = """
        The command finds all members from the given endpoints and queries each member directly. It writes nothing to
        the cluster.

        \(MemberOptions.discussion)

        \(NodeMembers.discussion)
        Without that option, the command checks all of them.

        On the machine of a member, run the command as root and without --endpoints. It then also diagnoses that node: it
        reads the settings, the disk, the ports, the addresses, the certificates and etcd's log. The last part of the
        output says why the member does not serve, or what will harm it at its next start.

        No call holds up a member's clients for longer than --hold-limit. The consistency check compares the number of keys
        and the hash of each member at one revision, one member after the other. Only small members compute the hash
        themselves; for others, the command reads a snapshot, which stops no write and gets more time than --timeout. If
        a member is down, lags or is slow, no values are compared. The check also compares users, roles, auth revisions
        and leases.

        If the hashes differ, the command reads snapshots of the members and names the keys that differ. Values are
        never shown.

        The checkup looks for trouble ahead. It judges latency and errors since the members started, and separately
        those of the last seconds, which also show trouble that has just begun. After a slow write, a failed request or an
        election during the command, it watches the members for 5 more seconds. Its check "keyspace" reads a snapshot of
        one member. If the database is larger than 1 GiB, it does so only with "--only keyspace". With
        "--only requests", the command watches all writes for 10 seconds and shows which prefixes get most of them.
        """
    static let options: [CommandOption<CheckCommand>] =
        (MemberOptions.options + MemberOptions.ofSearch).map { $0.within(\.members) } + [
            CommandOption("only", \.only, "Run only this inspection, or one check of the checkup, such as latency"),
            CommandOption(
                "timeout", \.timeout,
                "Maximum time for each check; by default shorter if the member of this node does not serve"),
            CommandOption("hold-limit", \.holdLimit, "Longest time for which one call may hold up a member's clients"),
            CommandOption(
                "scratch", \.scratch, placeholder: "DIRECTORY", "Directory for the temporary snapshots of members"),
            CommandOption(
                "fail-on", \.threshold,
                "Exit with code 3 at findings of this severity or above; an unknown result is a warning"
            ),
            CommandOption(
                "output", short: "o", \.output, only: [.table, .json, .yaml],
                "Output format; use json or yaml in scripts"),
        ]
    static let examples = [
        CommandExample("lodestone check", "Find and check the etcd of this machine, as root."),
        CommandExample(
            "lodestone check --endpoints http://127.0.0.1:2379", "Run all inspections on the whole cluster."),
        CommandExample("lodestone check --kubeadm", "Check the etcd of this control-plane node, as root."),
        CommandExample(
            "lodestone check --endpoints https://etcd:2379 --cacert ca.crt --cert me.crt --key me.key -o json",
            "Check a cluster over TLS and print JSON."),
    ]
    static let exitCodes = [ExitCode.findings, .unreachable]

    func complaint() -> String? { members.complaint() }

    var endsWithVerdict: Bool { true }

    func run(in session: Session) async throws -> ExitCode {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        if let node = members.nodeMembers(in: session) {
            if !node.all.isEmpty { for line in node.foreign { try session.console.note("not checked: \(line)") } }
            if node.hasSeveral || node.hasUnresolved {
                return try await checkAll(of: node, engine, in: session)
            }
        }
        let found: (members: MemberOptions, target: ClusterTarget)
        do {
            found = try find(in: session)
        } catch  where !(error is UsageError) {
            // The certificate that this command lacks may be the reason why etcd does not serve.
            if let report = try await diagnoseAlone(engine, in: session), report.node?.findings.isEmpty == false {
                try show(report, in: session)
            }
            throw error
        }
        let report: CheckReport = try await inspect(found.members, found.target, engine, in: session)
        try show(report, in: session)
        return report.isReached ? code(of: [report]) : .unreachable
    }

    func code(of reports: [CheckReport]) -> ExitCode {
        guard let severity = threshold.severity else { return .success }
        return reports.contains { $0.hasFindings(from: severity) } ? .findings : .success
    }

    func find(in session: Session) throws -> (members: MemberOptions, target: ClusterTarget) {
        let found: MemberOptions = try members.found(in: session, command: Self.name)
        return (found, try found.target(in: session, command: Self.name))
    }

    /// Inspects one cluster, and diagnoses its member on this machine.
    func inspect(_ members: MemberOptions, _ named: ClusterTarget, _ engine: HTTPEngine, in session: Session)
        async throws -> CheckReport
    {
        var target: ClusterTarget = named
        target.metricsURLs = members.metricsURLs(of: target.endpoints, isOnNode: true)
        target.holdLimit = holdLimit
        let finder = MemberFinder(engine: engine)
        var report = CheckReport(time: session.now().wholeSeconds, endpoints: target.endpoints)
        var node: NodeCheck? = NodeCheck(self.members, found: members, engine, in: session)
        try await node?.look()
        let diagnosis: NodeDiagnosis? = isWanted(.health) ? try await node?.diagnose() : nil
        target = node?.completing(target) ?? target
        let isShort: Bool = node?.serves == false && !session.givenOptions.contains("timeout")
        let timeout: Duration = isShort ? Self.timeoutInOutage : timeout
        // The members are probed in any case: the report always lists them.
        let patience: Duration = isWanted(.health) ? timeout : min(timeout, .seconds(5))
        var seen = await HealthObserver(finder: finder).observe(
            target, named: "check", timeout: patience, countsKeys: true)
        if let published = await PublishedPorts(seen, target, finder) {
            try session.warnOnce(published.warning)
            target.endpointMap.merge(published.completeMap) { given, _ in given }
            seen = await HealthObserver(finder: finder).observe(
                target, named: "check", timeout: patience, countsKeys: true)
        }
        report.add(seen)
        target.metricsURLs = members.metricsURLs(of: seen.members.map(\.endpoint), isOnNode: true)
        // The checkup reports a database near its quota too.
        if isWanted(.checkup) { seen.quota = nil }
        let login: CommandLogin? = members.user.map { CommandLogin(user: $0, passwordFile: members.passwordFile) }
        if isWanted(.health) {
            var inspector: HealthInspector = HealthInspector(thresholds: InspectionThresholds())
            inspector.login = login
            report.add(.health, inspector.inspect(seen))
        }
        let checks: [any Check] = CheckCatalogue.all.filter { only?.check == nil || $0.name == only?.check }
        let checkup: CheckupObserver = CheckupObserver(finder: finder, selection: CheckCatalogue.selection)
        let observe: () async -> CheckupObservation = { [target] in
            await checkup.observe(target, named: "check", timeout: timeout)
        }
        let first: CheckupObservation? = isWanted(.checkup) ? await observe() : nil
        let snapshots: CheckSnapshots = CheckSnapshots(
            scratch: session.path(scratch),
            profiling: checks.contains { $0 is KeyspaceCheck } ? first.flatMap(keyspaceSource) : nil)
        if isWanted(.consistency) {
            var budget = ComparisonBudget()
            let observer: ConsistencyObserver = ConsistencyObserver(finder: finder) {
                try await snapshots.hashes(of: $0, named: $1, at: $2)
            }
            let observation = await observer.observe(target, named: "check", timeout: timeout, budget: &budget)
            var inspector: ConsistencyInspector = ConsistencyInspector(thresholds: InspectionThresholds())
            inspector.login = login
            var judgement = inspector.inspect(observation)
            await nameKeys(in: &judgement, of: observation, finder, target, in: session)
            report.add(.consistency, judgement)
        }
        if let first {
            let inspector: CheckupInspector = CheckupInspector(catalogue: checks)
            var evidence = CheckupEvidence(first)
            evidence.login = login
            evidence.writes = await writes(first, finder, target)
            evidence.keyspace = await keyspace(from: snapshots, finder, target)
            var start: CheckupObservation = first
            if checks.contains(where: { $0.comparesCounters }),
                first.members.contains(where: { $0.metrics.answer != nil })
            {
                try await wait(only?.check == nil ? Self.shortWindow : Self.longWindow, after: first)
                evidence.observation = await observe()
                // The snapshots above can delay writes, which must not look like trouble, so a new window begins.
                if only?.check == nil, inspector.seesSigns(in: evidence, since: first) {
                    start = evidence.observation
                    try await wait(Self.window, after: start)
                    evidence.observation = await observe()
                }
            }
            report.add(.checkup, inspector.inspect(evidence, since: start))
            if only?.check != nil { report.add(evidence.keyspace.answer, evidence.writes.answer) }
        }
        if report.isReached {
            try await TokenCheck(server: members.installed?.server, target: target).run(
                in: session, makesBackups: false)
        }
        try Task.checkCancellation()
        if let diagnosis, let node { report.add(diagnosis, of: node.member) }
        return report
    }

    /// The diagnosis of this machine's member without any inspection; nil if there is none.
    func diagnoseAlone(_ engine: HTTPEngine, in session: Session) async throws -> CheckReport? {
        guard var node = NodeCheck(members, found: nil, engine, in: session) else { return nil }
        try await node.look()
        guard let diagnosis = try await node.diagnose() else { return nil }
        var report: CheckReport = CheckReport(time: session.now().wholeSeconds, endpoints: [])
        report.add(diagnosis, of: node.member)
        return report
    }

    private func show(_ report: CheckReport, in session: Session) throws {
        guard !output.isDocument else { return try session.console.write(output.text(of: report.encoded)) }
        for line in report.lines(session.console.page, at: session.now()) { try session.console.print(line) }
    }

    private func isWanted(_ type: InspectionType) -> Bool { only.map { $0.type == type } ?? true }

    private func wait(_ window: Duration, after start: CheckupObservation) async throws {
        try await Task.sleep(for: max(.zero, min(window - (Timestamp.now - start.takenAt), timeout)))
    }
}
