import Diagnosis
import Etcd
import Hosts
import Inspectors
import Model
import NodeReading
import NodeRepair
import Observers
import System
import Threads

/// Shows that the etcd of this machine will serve what `lodestone restore member` has written, without starting the member.
struct MemberRestoreProof {
    private enum Verdict {
        /// What etcd has done on the copy.
        case proven(String)
        /// Why no etcd has seen the data.
        case untried(String)
        /// Why the member cannot serve the data.
        case failed(problem: String, remedy: String)
    }

    /// The etcd that uses the data directory; nil if the files of this machine name none.
    let node: NodeDescription?
    /// Whether the files are those of another machine.
    let isMounted: Bool
    private let isForced: Bool
    private let session: Session
    private var verdict: Verdict = .untried("no unit or manifest of this machine names the directory")

    init(node: NodeDescription?, isMounted: Bool, isForced: Bool, session: Session) {
        self.node = node
        self.isMounted = isMounted
        self.isForced = isForced
        self.session = session
    }

    var isProven: Bool { if case .proven = verdict { true } else { false } }

    var summary: String {
        switch verdict {
        case .proven(let result): result
        case .untried(let reason): "none, because \(reason)"
        case .failed(let problem, _): "failed: \(problem)"
        }
    }

    /// Refuses, before anything is fetched, a directory or a file that etcd cannot use.
    func requireSettings(isDryRun: Bool) throws {
        guard case .failed(let problem, let remedy)? = node.flatMap({ Self.flaw(of: $0, members: 1) }) else { return }
        if isDryRun { return try session.warnOnce("the restore would stop: \(problem)") }
        if !isForced { throw Self.refusal(problem, remedy) }
    }

    /// Refuses a directory that the member does not use although it runs on this machine; a copy has other addresses.
    func requireUse(of target: String, by own: [EtcdMember], among nodes: [NodeDescription]) throws {
        guard node == nil else { return }
        for other in nodes where other.starter != nil {
            let isInContainer: Bool = other.starter == .staticPod && other.flags["data-dir"] == target && !isMounted
            let isMember: Bool = own.contains { $0.name == other.name && other.member.hasAddress(of: $0) }
            guard let used = other.dataDirectory, isInContainer || isMember else { continue }
            let problem: String = "etcd on this machine uses \(used.inert), and does not see \(target.inert)"
            let settings: String = (other.configurationFile ?? other.unit ?? other.file).inert
            let change: String =
                "the \(other.starter == .staticPod ? "volume of the " : "")data directory in \(settings)"
            guard isForced else {
                throw Self.refusal(
                    problem, "Use \(ShellCommand(arguments: ["--data-dir", used])), or first change \(change).")
            }
            try session.warnOnce("\(problem); change \(change) before you start etcd")
        }
    }

    /// Tries the draft of a data directory on a copy, and refuses after a failure unless the restore is forced.
    mutating func tryCopy(
        of outcome: MemberRestore.Outcome, as name: String, in directory: DataDirectory, awaitsFiles: Bool
    ) async throws {
        guard let node else { return }
        if let flaw = Self.flaw(of: node, members: outcome.cluster.members.count) {
            verdict = flaw
        } else if isMounted || awaitsFiles {
            verdict = .untried(
                isMounted ? "etcd runs on another machine" : "the node gets its files only with the data")
        } else {
            verdict = try await trial(of: node, on: outcome, as: name, in: directory)
        }
        if case .failed(let problem, let remedy) = verdict, !isForced { throw Self.refusal(problem, remedy) }
    }

    /// Fails after a forced restore that has failed its proof, and if the node files that were just written have a flaw.
    func conclude(rereading written: NodeDescription?, at target: String) throws {
        let flaw: Verdict? = written.flatMap { $0.hasData(at: target) ? Self.flaw(of: $0, members: 1) : nil }
        guard case .failed(let problem, let remedy) = flaw ?? verdict else { return }
        throw CommandFailure("the data is written, but etcd cannot serve it yet: \(problem)\n\(remedy)")
    }

    private static func refusal(_ problem: String, _ remedy: String) -> CommandFailure {
        CommandFailure("\(problem); nothing was restored\n\(remedy) Then run the command again.")
    }

    /// The flaw that the settings alone show; nil if they have none.
    private static func flaw(of node: NodeDescription, members: Int) -> Verdict? {
        if let misplaced = node.misplaced.first {
            return .failed(
                problem: misplaced.problem,
                remedy: misplaced.step(in: node.unit ?? node.file, isPod: node.starter == .staticPod))
        }
        guard members > 1, node.server == nil, node.flags["force-new-cluster"] == "true" else { return nil }
        return .failed(
            problem: "--force-new-cluster is set, so etcd would remove the other members at its start",
            remedy: "Remove the flag from \(node.settingsFiles.joined(separator: " or ").inert).")
    }

    private func trial(
        of node: NodeDescription, on outcome: MemberRestore.Outcome, as name: String, in directory: DataDirectory
    ) async throws -> Verdict {
        var trial: MemberTrial
        do throws(NodeFailure) {
            trial = try await MemberTrial.of(node, searchPath: session.environment["PATH"] ?? "")
        } catch {
            return Self.missingFile(of: node) ?? .untried(error.description)
        }
        trial.owner = directory.owner.map { ($0.user, $0.group) }
        let isWhole: Bool = outcome.size <= MemberTrial.largestWholeCopy.bytes
        let result: MemberTrial.Outcome = try await BlockingTask.run { [trial] in
            try trial.run(on: directory.draft, in: directory.path, keylessAt: isWhole ? nil : outcome.hash.revision)
        }
        let etcd: String = "\(trial.program.inert)\(trial.account == nil ? "" : " as user \(node.owner?.names ?? "")")"
        let remedy: String =
            trial.account.map { $0.user != directory.owner?.user } == true
            ? "Leave out --owner, so that the user of etcd gets the files."
            : "Correct \((node.configurationFile ?? node.unit ?? node.file).inert), or the files that it names."
        switch result {
        case .untried(let reason): return .untried(reason)
        case .ended(let words): return .failed(problem: "\(etcd) does not start on a copy (\(words))", remedy: remedy)
        case .served(let reading):
            let proof: MemberProof = proof(of: name, reading, outcome, isWhole: isWhole)
            if let problem = proof.problem { return .failed(problem: "on a copy, \(problem)", remedy: remedy) }
            let copy: String =
                isWhole ? "a copy\(reading.keys.map { " with \($0.counted("key"))" } ?? "")" : "a copy without the keys"
            return .proven(
                "\(etcd) serves revision \(reading.hash.revision) on \(copy)\(proof.write == .taken ? ", and takes a write" : "")"
            )
        }
    }

    /// The peers get the same cluster ID only with the same data, so that ID stands for the comparison with them.
    private func proof(of name: String, _ reading: MemberTrial.Reading, _ outcome: MemberRestore.Outcome, isWhole: Bool)
        -> MemberProof
    {
        var expected: MemberProof.Figures = MemberProof.Figures(
            cluster: outcome.cluster.id, revision: outcome.hash.revision)
        // A lease may have ended on the copy. Without keys, the hash depends on the release of etcd.
        if isWhole, outcome.keys > 0, reading.hash.revision == outcome.hash.revision {
            expected.hash = MemberProof.Hash(outcome.hash)
        }
        let hasRoom: Bool = reading.quota?.takesWrite(at: outcome.size) ?? true
        return MemberProof(
            of: name, expected: expected,
            served: MemberProof.Figures(
                cluster: reading.cluster, revision: reading.hash.revision, hash: MemberProof.Hash(reading.hash)),
            write: hasRoom ? .taken : isForced ? .waived : .noSpace)
    }

    /// k3s and RKE2 write the files of their etcd at each start.
    private static func missingFile(of node: NodeDescription) -> Verdict? {
        guard node.server == nil, node.unknowns.isEmpty, node.endpoints.contains(where: { $0.hasPrefix("https://") }),
            let missing = node.namedFiles.sorted(by: { $0.key < $1.key }).first(where: { !File.exists($0.value) })
        else { return nil }
        return .failed(
            problem: "\(missing.value.inert) of --\(missing.key.inert) does not exist, so etcd does not start",
            remedy: "Put the file there.")
    }
}
