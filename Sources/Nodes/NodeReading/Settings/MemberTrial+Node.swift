package import Diagnosis
import Etcd
import EtcdSettings
import Glibc
package import Hosts
import Model
import System

extension MemberTrial {
    /// The trial of the member that the files of this machine describe; `searchPath` is the variable `PATH`.
    ///
    /// The program of a Pod is in its image, which only the kubelet can run. An etcd of the same version stands in for it.
    ///
    /// - Throws: `NodeFailure` with the reason why this command cannot run etcd as that member.
    package static func of(_ node: NodeDescription, searchPath: String) async throws(NodeFailure) -> MemberTrial {
        if let server = node.server { throw NodeFailure("\(server.program) starts its etcd itself") }
        guard node.unknowns.isEmpty, node.credentialFiles.isEmpty else {
            throw NodeFailure("etcd gets some of its settings only at its start")
        }
        var trial: MemberTrial = MemberTrial(
            program: try await program(of: node, searchPath: searchPath), source: try source(of: node))
        for (flag, path) in node.namedPaths { trial.paths[path] = node.namedFiles[flag] }
        trial.servesTLS =
            node.flags["cert-file"] != nil && node.flags["listen-client-urls"]?.contains("https://") == true
        trial.account = try account(of: node)
        return trial
    }

    private static func program(of node: NodeDescription, searchPath: String) async throws(NodeFailure) -> String {
        switch node.starter {
        case .service(_, let named, _):
            let places: [String] = named.hasPrefix("/") ? [named] : servicePath.map { "\($0)/\(named)" }
            guard (node.unitSettings["RootDirectory"] ?? []).isEmpty, let program = places.first(where: File.exists)
            else { throw NodeFailure("\(named.inert) does not exist") }
            guard isBinary(program) else { throw NodeFailure("\(program.inert) is a script") }
            return program
        case .staticPod:
            let places: [String] = searchPath.split(separator: ":").filter { $0.hasPrefix("/") }.map { "\($0)/etcd" }
            for program in places where node.podUser == nil && isBinary(program) {
                let binary: EtcdBinary? = try? await UpgradeRehearsal.binary(at: program)
                if let binary, binary.version == node.version { return program }
            }
            throw NodeFailure("etcd\(node.version.map { " \($0)" } ?? "") is only in the image of its Pod")
        case nil: throw NodeFailure("no unit and no manifest starts etcd")
        }
    }

    /// Where systemd looks for a program that a unit names without a directory.
    private static let servicePath: [String] = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin"]

    /// A script may start a container, or stop the real member.
    private static func isBinary(_ path: String) -> Bool {
        (try? File.read(path, from: 0, upTo: 4)) == [0x7F] + Array("ELF".utf8)
    }

    private static func source(of node: NodeDescription) throws(NodeFailure) -> TrialSettings.Source {
        let files: NodeFiles = NodeFiles()
        if let file = node.configurationFile, let document = try files.document(file) { return .file(document) }
        guard let flags = try NodeReader(files: files).flags(of: node) else {
            throw NodeFailure("the settings of etcd have changed meanwhile")
        }
        // Variables that only systemd knows are not in the files.
        let arguments: Set<String> = Set(flags.values.keys).subtracting(flags.ofVariables)
        return .flags(node.flags, variables: Set(node.flags.keys).subtracting(arguments))
    }

    private static func account(of node: NodeDescription) throws(NodeFailure) -> Isolation.Account? {
        guard case .service(_, _, let user?) = node.starter else { return nil }
        guard let owner = node.owner,
            let rights = FileAccess(
                account: user, group: node.unitSettings["Group"]?.last,
                further: node.unitSettings["SupplementaryGroups"] ?? [])
        else { throw NodeFailure("the user \(user.inert) does not exist") }
        guard geteuid() != owner.user else { return nil }
        guard geteuid() == 0 else { throw NodeFailure("only root can run etcd as the user \(user.inert)") }
        return Isolation.Account(user: owner.user, group: owner.group, groups: rights.groups.map { UInt32($0) })
    }
}
