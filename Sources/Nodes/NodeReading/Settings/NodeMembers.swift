package import Diagnosis
import Glibc
import Model
import System
import Transport

/// The etcd members of a machine, running or stopped: those of Kubernetes, of services, and plain processes.
package struct NodeMembers: Sendable {
    package struct Member: Sendable {
        /// As its files describe its next start, or else as it runs.
        ///
        /// It has no data directory if it is only the external etcd of Kubernetes.
        package var node: NodeDescription
        /// As a client reaches it; the files may have changed since its start.
        package var access: NodeDescription
        /// Whether all its flags are known, from its files or from its process.
        package var isResolved: Bool

        init(_ node: NodeDescription) {
            self.node = node
            access = node
            isResolved = node.unknowns.isEmpty
        }

        /// The values of `--member` that mean it, the best one first.
        var names: [String] {
            let distribution: String? = node.distribution == NodeLayout.systemd ? nil : node.distribution
            let usual: [String?] = [node.name, node.unit, node.dataDirectory, distribution]
            return usual.compactMap(\.self) + node.clientURLs + [node.file]
                + [node.unit.map { String($0.dropLast(".service".count)) }].compactMap(\.self)
        }
    }

    /// A member whose settings cannot be read.
    package struct Unread: Sendable {
        /// Its unit, distribution, manifest or process.
        package let name: String
        package let failure: NodeFailure
        /// Whether a script or a container hides the settings, so that no saved file can bring them back.
        var isHidden: Bool = false
    }

    /// Those of Kubernetes come first.
    package private(set) var all: [Member] = []
    package private(set) var unread: [Unread] = []
    /// For each etcd that runs in another container or for another user, a sentence with the options that reach it.
    package private(set) var foreign: [String] = []
    /// The services that a package has installed, and that have never held a key.
    private var unused: [(member: Member, unit: EtcdUnit)] = []

    /// A paragraph for the help of the commands that search.
    package static let discussion: String = """
        If neither options nor variables name a member, the command finds the etcd of this machine, with its certificates:
        that of kubeadm, k3s or RKE2, of a service of systemd, or of a running process. This usually needs root. If the
        machine has several members, --member selects one by its name, its unit or its data directory.
        """

    /// `users` are those whose own processes count.
    package init(on files: NodeFiles, users: [Int] = [Int(getuid())]) {
        addKubernetes(in: files)
        let hidden: [EtcdUnit] = addServices(in: files)
        var processes: [EtcdProcess] = EtcdProcess.all(in: files)
        all = all.map { Self.running($0, among: &processes, users: users) }
        let isUnusedRunning: [Bool] = unused.map { entry in processes.contains { $0.runs(entry.member.node) } }
        unused = unused.map { (Self.running($0.member, among: &processes, users: users), $0.unit) }
        // The process of a service knows what its files hide.
        for process in processes {
            let problems: [String] =
                unread.filter { $0.name == process.unit }.map(\.failure.description)
                + hidden.map(\.name).filter { $0 == process.unit }.map(Self.hiding)
            unread.removeAll { $0.name == process.unit }
            add(process, unknowns: problems, users: users)
        }
        // The process of a container is in no unit, so a unit that runs has been counted, or is foreign.
        let stopped: [EtcdUnit] = hidden.filter { unit in
            unit.isActive != true && !processes.contains { $0.unit == unit.name }
        }
        unread += stopped.filter { $0.isWanted == true }.map(Self.hidden)
        guard all.isEmpty, unread.isEmpty else { return }
        for (entry, isRunning) in zip(unused, isUnusedRunning) where all.isEmpty {
            let isTried: Bool =
                entry.unit.isWanted != false || DataDirectorySearch.hasData(entry.member.node.dataDirectory ?? "")
            if isRunning || isTried && foreign.isEmpty { all = [entry.member] }
        }
        if all.isEmpty, foreign.isEmpty { unread = stopped.map(Self.hidden) }
    }

    /// Whether the user has to select a member.
    package var hasSeveral: Bool { all.count + unread.count > 1 }

    /// Whether the settings of a member are unknown because it does not run.
    package var hasUnresolved: Bool { all.contains { !$0.isResolved } || unread.contains(where: \.isHidden) }

    /// The members that `recover` can repair; nothing starts a plain process again.
    package var repairable: [NodeDescription] {
        all.map(\.node).filter { $0.distribution != nil && !$0.peerURLs.isEmpty }
    }

    /// The best value of `--member` that means only this member.
    package func selector(of member: Member) -> String {
        member.names.first { name in all.count { $0.names.contains(name) } == 1 } ?? member.node.file
    }

    /// The member for a client; nil if the machine has none.
    ///
    /// - Throws: `NodeFailure` if the user must choose, or if the member cannot be read or reached.
    package func choose(_ selector: String?) throws(NodeFailure) -> Member? {
        guard !all.isEmpty || !unread.isEmpty || foreign.isEmpty else {
            throw NodeFailure(foreign.joined(separator: "\n"), kind: .usage)
        }
        return try choose(selector, among: all, isStrict: true).get()
    }

    /// The member for a repair, or the failure to read it; without any, the service that a package has installed.
    ///
    /// A selector that fits no member gives the only one, because it can be the name that an erased node will get.
    ///
    /// - Throws: `NodeFailure` if the user must choose, or if a script hides the member's settings.
    package func target(_ selector: String?) throws(NodeFailure) -> Result<NodeDescription?, NodeFailure> {
        let local: [Member] = all.filter { $0.node.dataDirectory != nil }
        guard !local.isEmpty || !unread.isEmpty else { return .success((all.first ?? unused.first?.member)?.node) }
        return try choose(selector, among: local, isStrict: false).map { $0?.node }
    }

    /// The member that uses a data directory, or the unused service that would.
    package func member(at directory: String) -> NodeDescription? {
        (all + unused.map(\.member)).map(\.node).first { $0.hasData(at: directory) }
    }

    /// Whether a value of `--member` means this member.
    package static func means(_ selector: String, _ node: NodeDescription) -> Bool {
        Member(node).names.contains(selector)
    }

    private func choose(_ selector: String?, among members: [Member], isStrict: Bool) throws(NodeFailure) -> Result<
        Member?, NodeFailure
    > {
        var fitting: [Member] = members
        var broken: [Unread] = unread
        if let selector, isStrict || members.count + unread.count > 1 {
            fitting = members.filter { $0.names.contains(selector) }
            broken = unread.filter { [selector, "\(selector).service"].contains($0.name) }
            guard !fitting.isEmpty || !broken.isEmpty else {
                throw question("\"--member\": this machine has no etcd member \(selector.inert)", members, unread)
            }
        }
        guard fitting.count + broken.count <= 1 else {
            throw question("this machine has several etcd members; select one with --member", fitting, broken)
        }
        guard let only = broken.first else { return .success(fitting.first) }
        guard !only.isHidden else { throw only.failure }
        return .failure(only.failure)
    }

    private func question(_ head: String, _ members: [Member], _ broken: [Unread]) -> NodeFailure {
        let lines: [String] = members.map { member in
            let data: String = member.node.dataDirectory.map { "its data in \($0)" } ?? "no data on this machine"
            return "\(selector(of: member)) (\(member.node.unit ?? member.node.file)) has \(data)".inert
        }
        var failure: NodeFailure = NodeFailure(
            ([head] + lines + broken.map(\.failure.description)).joined(separator: "\n"), kind: .usage)
        failure.choices = members.map(selector)
        return failure
    }

    private mutating func addKubernetes(in files: NodeFiles) {
        let reader: NodeReader = NodeReader(files: files)
        if let distribution = reader.distribution() {
            add(distribution) { () throws(NodeFailure) in try reader.read(distribution) }
        }
        // A user who cannot list the manifests has got that error for the distribution.
        for file in (try? KubeadmReader(files: files).otherManifests()) ?? [] {
            add(file) { () throws(NodeFailure) in try reader.read("kubeadm", manifest: file) }
        }
    }

    private mutating func add(_ name: String, read: () throws(NodeFailure) -> NodeDescription) {
        do {
            let node: NodeDescription = try read()
            if !has(node) { all.append(Member(node)) }
        } catch {
            unread.append(Unread(name: name, failure: error))
        }
    }

    /// Returns the units that start a member in a way that hides its settings.
    private mutating func addServices(in files: NodeFiles) -> [EtcdUnit] {
        var found: [(node: NodeDescription, unit: EtcdUnit)] = []
        var hidden: [EtcdUnit] = []
        var units: [EtcdUnit] = []
        do {
            units = try EtcdUnit.candidates(in: files)
        } catch {
            unread.append(Unread(name: NodeLayout.systemd, failure: error))
        }
        for unit in units {
            do {
                if let node = try unit.launch()?.member() {
                    found.append((node, unit))
                } else if unit.leadsToMember {
                    hidden.append(unit)
                }
            } catch {
                if unit.leadsToMember { unread.append(Unread(name: unit.name, failure: error)) }
            }
        }
        let first: Int = all.count
        // Of several units for one directory, the one with settings counts, and then the one that is in use.
        func rank(_ entry: (node: NodeDescription, unit: EtcdUnit)) -> Int {
            (Self.hasDefaultAddresses(entry.node) ? 4 : 0) + (entry.unit.isActive == true ? 0 : 2)
                + (entry.unit.isWanted == true ? 0 : 1)
        }
        for (node, unit) in found.sorted(by: { (rank($0), $0.unit.name) < (rank($1), $1.unit.name) }) where !has(node) {
            let isOwn: Bool = node.file.hasPrefix(files.path("/etc/")) && unit.isWanted != false
            if isOwn || !Self.hasDefaultAddresses(node) || Self.mayHaveKeys(node) {
                all.append(Member(node))
            } else {
                unused.append((Member(node), unit))
            }
        }
        // The order does not change when a member stops.
        all[first...].sort { $0.node.unit ?? "" < $1.node.unit ?? "" }
        return hidden
    }

    private mutating func add(_ process: EtcdProcess, unknowns: [String], users: [Int]) {
        if let obstacle = Self.obstacle(process, users: users) {
            return foreign.append("etcd (process \(process.id)) \(obstacle)")
        }
        do {
            var member: Member = Member(try process.launch().member())
            member.node.unknowns = unknowns
            // A server of k3s may name it as its external etcd.
            let client: Int? = all.firstIndex {
                $0.node.dataDirectory == nil && member.node.isReached(at: $0.node.endpoints)
            }
            if let client { member.access = all.remove(at: client).access }
            all.append(member)
        } catch {
            unread.append(Unread(name: "process \(process.id)", failure: error))
        }
    }

    /// Adds what the process of a member shows, and takes that process from the list.
    private static func running(_ described: Member, among processes: inout [EtcdProcess], users: [Int]) -> Member {
        let node: NodeDescription = described.node
        let own: [EtcdProcess] = processes.filter { node.dataDirectory != nil && $0.runs(node) }
        processes.removeAll { process in own.contains { $0.id == process.id } }
        guard let process = own.first else { return described }
        var member: Member = described
        if node.starter == .staticPod, !described.isResolved {
            member.node.take(process.flags)
            member.isResolved = true
        }
        guard node.distribution == NodeLayout.systemd || node.unit != nil && !described.isResolved,
            obstacle(process, users: users) == nil, var live = try? process.launch().member()
        else { return member }
        if live.dataDirectory == node.dataDirectory || !node.unknowns.isEmpty {
            live.distribution = node.distribution
            live.starter = node.starter
            live.settingsFiles = node.settingsFiles
            live.unitSettings = node.unitSettings
            live.unknowns = node.unknowns
        }
        // The copies of credentials are gone after a stop.
        if node.credentialFiles.isEmpty { member.access = live }
        if !node.unknowns.isEmpty { member.node = live }
        member.isResolved = true
        return member
    }

    private func has(_ node: NodeDescription) -> Bool {
        node.dataDirectory.map { directory in all.contains { $0.node.hasData(at: directory) } } ?? false
    }

    /// Whether it has only the addresses of etcd itself, as the settings of packages do.
    private static func hasDefaultAddresses(_ node: NodeDescription) -> Bool {
        (node.clientURLs + node.peerURLs).allSatisfy { url in
            (try? Endpoint(url: url)).map { $0.isOnLoopback && [2379, 2380].contains($0.port) } ?? false
        }
    }

    /// Data that cannot be read may have keys.
    static func mayHaveKeys(_ node: NodeDescription) -> Bool {
        let disk: MemberDisk = MemberDisk(node.dataDirectory ?? "", logDirectory: node.logDirectory)
        guard File.size(disk.database) ?? 0 > 0 else { return !disk.logFiles.isEmpty }
        return DataDirectorySearch.latestRevision(of: disk) != 1
    }

    private static func hidden(_ unit: EtcdUnit) -> Unread {
        let remedy: String = "to start it, run `systemctl start --no-block \(shell: unit.name)`"
        return Unread(name: unit.name, failure: NodeFailure("\(hiding(unit.name)); \(remedy)"), isHidden: true)
    }

    private static func hiding(_ unit: String) -> String {
        "\(unit.inert) starts etcd through a script or a container, so its settings are known only while it runs; "
            + "to replace its data, stop it and use `lodestone restore member` with --data-dir"
    }

    /// Why the settings of a process are not used; nil if they are.
    private static func obstacle(_ process: EtcdProcess, users: [Int]) -> String? {
        guard !process.hasOwnNetwork else {
            return "runs in a container; publish its client port (\"ports\" in Compose), and name that port, such as "
                + "--endpoints http://127.0.0.1:2379"
        }
        guard !process.hasOwnRoot else {
            return
                "runs in a container; name it with --endpoints URL, and its certificates with --cacert, --cert and --key"
        }
        return process.isTrusted(by: users) ? nil : "belongs to another user; name it with --endpoints URL"
    }
}

extension NodeDescription {
    /// Takes the flags of its process in a container, where the paths are not those of the node.
    fileprivate mutating func take(_ running: [String: String]) {
        flags.merge(running) { $1 }
        name = flags["name"]
        peerURLs = Self.list(flags["initial-advertise-peer-urls"])
        endpoints = clientURLs
    }
}
