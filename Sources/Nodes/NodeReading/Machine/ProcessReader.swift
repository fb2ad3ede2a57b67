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

    private struct Descriptor {
        let process: Int
        let name: String
        let target: String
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
        let all: [EtcdProcess] = EtcdProcess.all(in: files).filter { $0.runs(node) || installed.map($0.runs) == true }
        // The one with the data comes first.
        members =
            all.filter { $0.serves(node.dataDirectory ?? "") } + all.filter { !$0.serves(node.dataDirectory ?? "") }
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
        // An etcd that ends at each start may have ended since it was listed.
        guard let state = fields.first, state != "Z" else { return nil }
        process.isSuspended = state == "T"
        if let start = fields.dropFirst(19).first.flatMap({ Double($0) }),
            let now = text("uptime").split(separator: " ").first.flatMap({ Double($0) })
        {
            process.age = .seconds(max(0, now - start / 100))
        }
        process.reachedFileLimit = reachedFileLimit(of: id)
        process.proxyVariable = text("\(id)/environ").split(separator: "\0").filter { !$0.hasSuffix("=") }
            .map { String($0.prefix { $0 != "=" }) }.first { ["http_proxy", "https_proxy"].contains($0.lowercased()) }
        guard let etcd = members.first else { return process }
        process.arguments = etcd.flags
        if !etcd.serves(node.dataDirectory ?? "") { process.otherDatabase = etcd.openDatabase }
        return process
    }

    /// etcd keeps 150 descriptors for itself, and gives the others to its clients.
    private func reachedFileLimit(of process: Int) -> Int? {
        let line: Substring? = text("\(process)/limits").split(separator: "\n").first { $0.hasPrefix("Max open files") }
        guard let limit = line?.split(separator: " ").compactMap({ Int($0) }).first,
            let open = try? File.entries(of: files.path("/proc/\(process)/fd"))
        else { return nil }
        return open.count + 150 >= limit ? limit : nil
    }

    /// etcd waits for ever for the lock of its database, with its ports open.
    var lockHolder: (process: Int, program: String)? {
        guard let database = File.resolved((node.dataDirectory ?? "") + EtcdProcess.databasePath) else {
            return nil
        }
        let own: Int? = own?.id
        let holder: Descriptor? = Self.descriptors(in: files).first { open in
            open.target == database && open.process != own
                && text("\(open.process)/fdinfo/\(open.name)").contains("lock:")
        }
        return holder.map { ($0.process, text("\($0.process)/comm").trimmed) }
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
            let other = NodeReader(files: files).services().first(where: { etcd.serves($0.dataDirectory ?? "") }),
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
        for open in descriptors(in: files) where open.target.hasPrefix("socket:[") {
            let inode: Substring = open.target.dropFirst("socket:[".count).dropLast()
            if inodes.contains(inode), owners[inode] == nil { owners[inode] = open.process }
        }
        return owners
    }

    /// The open files of all processes that this command may see, the oldest process first.
    private static func descriptors(in files: NodeFiles) -> [Descriptor] {
        let processes: [Int] = ((try? File.entries(of: files.path("/proc"))) ?? []).compactMap { Int($0) }
        return processes.sorted().flatMap { process in
            let directory: String = files.path("/proc/\(process)/fd")
            return ((try? File.entries(of: directory)) ?? []).compactMap { name in
                File.target(ofLink: "\(directory)/\(name)").map { Descriptor(process: process, name: name, target: $0) }
            }
        }
    }
}
