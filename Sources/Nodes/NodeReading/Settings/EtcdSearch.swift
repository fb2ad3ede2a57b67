package import Diagnosis
import Glibc
import Model

/// Finds the etcd of this machine if nothing names one; it reads only files, and never chooses among several.
package struct EtcdSearch {
    package let files: NodeFiles
    /// The users whose own processes count.
    package let users: [Int]

    package init(files: NodeFiles, users: [Int] = [Int(getuid())]) {
        self.files = files
        self.users = users
    }

    /// A paragraph for the help of the commands that search.
    package static let discussion: String = """
        If neither options nor variables name a member, the command finds the etcd of this machine, with its certificates.
        It reads the files of kubeadm, k3s or RKE2, or else the settings of the running process, or else those of
        etcd.service. This usually needs root.
        """
    /// The only etcd; nil if the machine has none.
    ///
    /// The process comes first, because the files may have changed since its start.
    ///
    /// - Throws: `NodeFailure` with the options to use, if the user must choose or a file cannot be read.
    package func find() throws(NodeFailure) -> NodeDescription? {
        let running: [EtcdProcess] = EtcdProcess.all(in: files)
        guard let first = running.first else { return try EtcdUnit(files: files).launch()?.member() }
        if running.count == 1, obstacle(first) == nil {
            var etcd: NodeDescription = try first.launch().member()
            // A client needs no more than the process shows.
            if let service = try? NodeReader(files: files).services().first(where: {
                $0.dataDirectory == etcd.dataDirectory
            }) {
                (etcd.distribution, etcd.starter, etcd.settingsFiles) = (
                    service.distribution, service.starter, service.settingsFiles
                )
            }
            return etcd
        }
        let head: [String] = running.count == 1 ? [] : ["\(running.count) etcd members run on this machine; name one"]
        let lines: [String] = running.map { "etcd (process \($0.id)) \(obstacle($0) ?? choice($0))" }
        throw NodeFailure((head + lines).joined(separator: "\n"), kind: .usage)
    }

    /// The member that a diagnosis is about: as its files describe its next start, or else as it runs.
    ///
    /// A package often installs a service that is not used. So a service counts beside another etcd only if it has
    /// keys, and that etcd has none.
    package func ownMember() -> NodeDescription? {
        guard let described = try? NodeReader(files: files).read() else { return try? find() }
        let running: [EtcdProcess] = EtcdProcess.all(in: files)
        let isUsed: Bool = running.isEmpty || running.contains { $0.runs(described) }
        guard described.distribution == NodeLayout.systemd, !isUsed else { return described }
        let other: NodeDescription? = try? find()
        let hasKeys: [Bool] = [described, other].map { $0?.dataDirectory.flatMap(DataDirectorySearch.revision) != nil }
        return hasKeys == [true, false] ? described : other
    }

    /// Why the settings of a process are not used; nil if they are.
    private func obstacle(_ process: EtcdProcess) -> String? {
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

    /// The options that select a process.
    private func choice(_ process: EtcdProcess) -> String {
        guard let etcd = try? process.launch().member() else {
            return "has settings that this user cannot read; name it with --endpoints URL"
        }
        return "has its data in \(etcd.dataDirectory?.inert ?? ""); use \(etcd.options)"
    }
}
