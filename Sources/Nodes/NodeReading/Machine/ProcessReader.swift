import Diagnosis
import Hosts
import Model
import System
import Transport

/// Finds the process of a member, and the other processes at its ports.
struct ProcessReader {
    /// A listening socket of the kernel's lists.
    private struct Socket: Hashable {
        let address: String
        let port: Int
        let inode: Substring
    }

    private let node: NodeDescription
    private let files: NodeFiles
    /// The etcd processes of the member.
    private let members: [EtcdProcess]
    private var listeners: [MachineFacts.Listener] = []

    /// `installed` is the member that a recovery stops before it writes the files of `node`.
    init(node: NodeDescription, installed: NodeDescription?, files: NodeFiles) {
        self.node = node
        self.files = files
        let ports: Set<Int> = Set(MemberURLs(flags: node.flags).listening.map(\.port))
        let sockets: [Socket] = Self.sockets(at: ports, in: files)
        let owners: [Substring: Int] = sockets.isEmpty ? [:] : Self.owners(of: Set(sockets.map(\.inode)), in: files)
        members = EtcdProcess.all(in: files).filter { $0.runs(node) || installed.map($0.runs) == true }
        // An etcd that ends at each start leaves no owner of the socket that it had a moment ago.
        let lasting: [Socket] = Self.sockets(at: ports, in: files)
        listeners = sockets.filter(lasting.contains).map { describe($0, of: owners[$0.inode]) }
    }

    var rivals: [MachineFacts.Listener] {
        listeners.filter { listener in
            // Without the right to see its sockets, a running member is their likely owner.
            guard let process = listener.process else { return members.isEmpty }
            return !members.contains { $0.id == process } && !isServer(listener)
        }
    }

    var own: MachineFacts.Process? {
        guard let id = members.first?.id ?? listeners.first(where: isServer)?.process else { return nil }
        var process: MachineFacts.Process = MachineFacts.Process(id: id)
        // After the name in brackets come the state and, as the 20th field, the start in hundredths of a second.
        let fields: [Substring] = text("\(id)/stat").split(separator: ")").last?.split(separator: " ") ?? []
        process.isSuspended = fields.first == "T"
        if let start = fields.dropFirst(19).first.flatMap({ Double($0) }),
            let now = text("uptime").split(separator: " ").first.flatMap({ Double($0) })
        {
            process.age = .seconds(max(0, now - start / 100))
        }
        guard let etcd = members.first else { return process }
        process.arguments = etcd.flags
        if let database = etcd.openDatabase, !etcd.serves(node.dataDirectory ?? "") {
            process.otherDataDirectory = otherDirectory(of: etcd, with: database)
        }
        return process
    }

    /// The data directory of a process, if it is another one than in the files, and not just renamed or deleted.
    private func otherDirectory(of etcd: EtcdProcess, with database: String) -> String? {
        let used: String = String(database.dropLast(EtcdProcess.databasePath.count))
        // The paths of a Pod are those inside it.
        guard !etcd.hasOwnRoot || node.starter != .staticPod else { return nil }
        return used == FileAccess.resolved(node.dataDirectory ?? "") ? nil : used
    }

    /// k3s runs etcd in its own process.
    private func isServer(_ listener: MachineFacts.Listener) -> Bool {
        node.server.map { listener.program.hasPrefix($0.program) } ?? false
    }

    private func describe(_ socket: Socket, of process: Int?) -> MachineFacts.Listener {
        var listener: MachineFacts.Listener = MachineFacts.Listener(address: socket.address, port: socket.port)
        guard let process else { return listener }
        listener.process = process
        listener.program = text("\(process)/comm").trimmed
        let unit: String? = EtcdProcess.unit(inGroups: text("\(process)/cgroup"))
        // The service of a container runtime or of logins has many other processes.
        let isShared: Bool = ["docker", "containerd", "crio", "kubelet", "ssh", "cron"].contains {
            unit?.hasPrefix($0) == true
        }
        listener.unit = service(of: process) ?? (isShared ? nil : unit)
        return listener
    }

    /// The service of another etcd, such as the one that Debian's package starts.
    private func service(of process: Int) -> String? {
        guard let etcd = EtcdProcess.all(in: files).first(where: { $0.id == process }),
            let other = try? NodeReader(files: files).services().first(where: { etcd.serves($0.dataDirectory ?? "") }),
            other.starter != node.starter, case .service(let unit, _, _) = other.starter
        else { return nil }
        return unit
    }

    private func text(_ name: String) -> String {
        String(decoding: (try? File.read(files.path("/proc/\(name)"))) ?? [], as: UTF8.self)
    }

    /// A line has the local address in its second field, the state in its fourth, and the inode in its tenth.
    private static func sockets(at ports: Set<Int>, in files: NodeFiles) -> [Socket] {
        let lists: [[UInt8]] = ["tcp", "tcp6"].compactMap { try? File.read(files.path("/proc/net/\($0)")) }
        return lists.flatMap { String(decoding: $0, as: UTF8.self).split(separator: "\n") }.compactMap { line in
            let fields: [Substring] = line.split(separator: " ")
            guard fields.count > 9, fields[3] == "0A", let port = Int(fields[1].suffix(4), radix: 16),
                ports.contains(port), let address = SocketTable.address(fields[1])
            else { return nil }
            return Socket(address: address, port: port, inode: fields[9])
        }
    }

    private static func owners(of inodes: Set<Substring>, in files: NodeFiles) -> [Substring: Int] {
        var owners: [Substring: Int] = [:]
        let processes: [Int] = ((try? File.entries(of: files.path("/proc"))) ?? []).compactMap { Int($0) }
        for process in processes.sorted() where owners.count < inodes.count {
            let directory: String = files.path("/proc/\(process)/fd")
            for name in (try? File.entries(of: directory)) ?? [] {
                guard let target = File.target(ofLink: "\(directory)/\(name)"), target.hasPrefix("socket:[") else {
                    continue
                }
                let inode: Substring = target.dropFirst("socket:[".count).dropLast()
                if inodes.contains(inode), owners[inode] == nil { owners[inode] = process }
            }
        }
        return owners
    }
}
