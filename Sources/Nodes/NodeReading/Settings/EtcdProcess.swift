import Diagnosis
import EtcdSettings
import Glibc
import SwiftOverlayShims
import System

/// A running etcd member, as `/proc` shows it.
package struct EtcdProcess: Sendable {
    package let id: Int
    private let commandLine: [String]
    /// The environment; nil without the right to read it.
    private let variables: [String: String]?
    private let files: NodeFiles

    /// The place of the database in a data directory.
    static let databasePath: String = "/member/snap/db"

    /// The members on this machine, without those that Lodestone has started.
    package static func all(in files: NodeFiles) -> [EtcdProcess] {
        // Without /proc, the files of the service remain.
        let ids: [Int] = ((try? File.entries(of: files.path("/proc"))) ?? []).compactMap { Int($0) }
        return ids.sorted().compactMap { EtcdProcess($0, files) }.filter { !$0.isManaged }
    }

    /// Reads a process; nil if it has ended, or is another program or a subcommand such as `etcd grpc-proxy`.
    private init?(_ id: Int, _ files: NodeFiles) {
        func words(_ name: String) -> [String]? {
            (try? files.read(files.path("/proc/\(id)/\(name)")))?.split(separator: 0, omittingEmptySubsequences: false)
                .dropLast().map { String(decoding: $0, as: UTF8.self) }
        }
        guard let line = words("cmdline"), let program = line.first, EtcdStart.isEtcd(program),
            EtcdStart(commandLine: line).startsMember
        else { return nil }
        self.id = id
        self.files = files
        commandLine = line
        variables = words("environ").map(EtcdStart.variables)
    }

    /// Its directory in `/proc`.
    package var directory: String { files.path("/proc/\(id)") }

    package var owner: Int? { status("Uid").first }

    /// The flags of its command line, without their dashes.
    package var flags: [String: String] { EtcdStart(commandLine: commandLine).flags.values }

    /// Whether its addresses belong to another network than that of this command, as in a container.
    package var hasOwnNetwork: Bool {
        guard let own = File.target(ofLink: "\(directory)/ns/net") else { return status("NSpid").count > 1 }
        return own != File.target(ofLink: files.path("/proc/self/ns/net"))
    }

    /// Whether root, the user etcd, one of these users or a service for etcd has started it.
    ///
    /// Anybody can start a program named etcd. Its flags must not make root read a key, or run an executable.
    package func isTrusted(by users: [Int]) -> Bool {
        guard let owner else { return false }
        let accounts: String = String(decoding: (try? files.read(files.path("/etc/passwd"))) ?? [], as: UTF8.self)
        let isEtcd: Bool = accounts.split(separator: "\n").contains { $0.hasPrefix("etcd:x:\(owner):") }
        return owner == 0 || isEtcd || users.contains(owner) || unit?.contains("etcd") == true
    }

    /// Whether it has the database of a data directory open, and belongs to the owner of that file or to root.
    ///
    /// Anybody can start a program named etcd, so its name and its flags prove nothing.
    package func serves(_ dataDirectory: String) -> Bool {
        let database: String = "\(dataDirectory)/member/snap/db"
        guard let user = FileOwner(of: database)?.user, let owner, [0, Int(user)].contains(owner) else { return false }
        return ((try? File.entries(of: "\(directory)/fd")) ?? []).contains {
            File.isSame("\(directory)/fd/\($0)", database)
        }
    }

    /// Whether it is the etcd of a member; one without that data is known by its service, or by its name and its ports.
    package func runs(_ node: NodeDescription) -> Bool {
        if serves(node.dataDirectory ?? "") { return true }
        if let name = node.unit, unit == name { return true }
        let own: [String: String] = (try? launch().flags().values) ?? flags
        return !hasOwnNetwork
            && ["name", "listen-peer-urls"].allSatisfy { node.flags[$0] != nil && own[$0] == node.flags[$0] }
    }

    /// The path of the database that it has open; nil if it has none.
    var openDatabase: String? {
        ((try? File.entries(of: "\(directory)/fd")) ?? []).compactMap { File.target(ofLink: "\(directory)/fd/\($0)") }
            .map { $0.replacing(" (deleted)", with: "") }.first { $0.hasSuffix("/snap/db") }
    }

    /// How it was started; without the right to read its environment, the files of its service stand in for that.
    func launch() throws(NodeFailure) -> EtcdLaunch {
        var service: EtcdLaunch?
        if variables == nil, let unit { service = try EtcdUnit(files: files, name: unit).launch() }
        guard variables != nil || service != nil || flags["advertise-client-urls"] ?? flags["config-file"] != nil else {
            throw NodeFailure(
                "cannot read the settings of etcd (process \(id)); run the command as root, with sudo, or use "
                    + "--endpoints URL")
        }
        return EtcdLaunch(
            source: "process \(id)",
            start: EtcdStart(commandLine: commandLine, variables: variables ?? service?.start.variables ?? [:]),
            directory: File.target(ofLink: "\(directory)/cwd") ?? service?.directory ?? "/",
            files: files, mayTake: { mayRead($0) })
    }

    /// Whether the permissions of a file and of its directories let the process read it.
    ///
    /// A file that this command cannot reach passes, and fails later with its own error.
    private func mayRead(_ file: String) -> Bool {
        guard let path = File.resolved(file) else { return true }
        let rights: FileAccess = FileAccess(user: owner, groups: status("Gid") + status("Groups"))
        return rights.allows(S_IROTH, at: path) && rights.closedDirectories(above: path, below: files.root).isEmpty
    }

    /// `Spawn` sets the variable.
    ///
    /// The group shows the same to a user who may not read it.
    private var isManaged: Bool {
        variables?["LODESTONE_MANAGED"] != nil || groups.joined().contains { $0.hasPrefix("lodestone") }
    }

    /// The service of the system to which it belongs.
    var unit: String? { Self.unit(inGroups: lines("cgroup").joined(separator: "\n")) }

    /// The service of the system in the file `cgroup` of a process.
    static func unit(inGroups text: String) -> String? {
        let groups: [ArraySlice<Substring>] = text.split(separator: "\n").map { $0.split(separator: "/").dropFirst() }
        return groups.first { $0.first == "system.slice" }?.first { $0.hasSuffix(".service") }.map(String.init)
    }

    /// The paths of its control groups, in parts.
    private var groups: [[Substring]] { lines("cgroup").map { Array($0.split(separator: "/").dropFirst()) } }

    /// Whether its paths mean other files than for this command, as in a container.
    var hasOwnRoot: Bool {
        guard let own = File.identity(of: "\(directory)/root"), let ours = File.identity(of: files.path("/")) else {
            return false
        }
        return own != ours
    }

    private func status(_ name: String) -> [Int] {
        let line: Substring = lines("status").first { $0.hasPrefix("\(name):") } ?? ""
        return line.split(whereSeparator: \.isWhitespace).compactMap { Int($0) }
    }

    /// The lines of a file; none if the process has ended.
    private func lines(_ name: String) -> [Substring] {
        String(decoding: (try? files.read("\(directory)/\(name)")) ?? [], as: UTF8.self).split(separator: "\n")
    }
}
