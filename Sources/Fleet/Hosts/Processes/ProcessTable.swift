import Glibc
import System

/// Finds the etcd process of a member in `/proc`, so that no list of processes must be stored.
enum ProcessTable {
    /// The process with the data directory of this member; nil if there is none.
    ///
    /// The process note is read first, because this needs only two reads. If the note is missing or outdated, all of
    /// `/proc` is searched.
    static func process(using directory: MemberDirectory) -> ProcessIdentity? {
        if let noted = ProcessNote.read(directory)?.identity, ProcessIdentity.current(noted.pid) == noted,
            uses(directory, noted.commandLine)
        {
            return noted
        }
        // Without /proc no process is found. A second start then fails because of etcd's own locks.
        for pid in candidates() {
            guard let process = ProcessIdentity.current(pid), uses(directory, process.commandLine) else { continue }
            return process
        }
        return nil
    }

    /// Whether a command line is that of etcd with this data directory.
    ///
    /// The directory may be given by another path.
    static func uses(_ directory: MemberDirectory, _ commandLine: [String]) -> Bool {
        guard isEtcd(commandLine), let path = dataDirectory(commandLine) else { return false }
        return path == directory.dataPath || isSame(path, directory.dataPath)
    }

    /// All etcd processes with a data directory below `root`, by the path of their home.
    static func processes(below root: MemberDirectory) -> [String: (pid: Int32, addresses: MemberAddresses)] {
        var found: [String: (pid: Int32, addresses: MemberAddresses)] = [:]
        for pid in candidates() {
            guard let process = ProcessIdentity.current(pid) else { continue }
            let commandLine = process.commandLine
            guard isEtcd(commandLine), let path = dataDirectory(commandLine), path.hasPrefix("\(root.path)/"),
                path.hasSuffix("/data"), !path.hasPrefix("\(root.path)/quarantine/")
            else { continue }
            let addresses = MemberAddresses(
                client: value(of: "advertise-client-urls", in: commandLine) ?? "",
                peer: value(of: "initial-advertise-peer-urls", in: commandLine) ?? "")
            found[String(path.dropLast(5))] = (pid, addresses)
        }
        return found
    }

    /// All etcd processes.
    static func etcdProcesses() -> [ProcessIdentity] {
        candidates().compactMap { ProcessIdentity.current($0) }.filter { isEtcd($0.commandLine) }
    }

    /// All processes whose command line satisfies a condition.
    static func processes(where isWanted: ([String]) -> Bool) -> [ProcessIdentity] {
        let names = (try? LocalFiles.names(in: "/proc")) ?? []  // Without /proc no process is found.
        return names.compactMap { name in
            guard let pid = Int32(name), let process = ProcessIdentity.current(pid), isWanted(process.commandLine)
            else { return nil }
            return process
        }
    }

    /// Kills the processes with an argument that names a directory, and blocks until they have ended.
    static func end(using directory: String, argument isWanted: (String) -> Bool) throws(NodeError) {
        for process in processes(where: { $0.contains(where: isWanted) }) {
            guard let handle = try ProcessHandle(process) else { continue }
            handle.signal(SIGKILL)
            guard handle.hasEnded(within: .seconds(10)) else { throw .inUse(directory: directory, pid: process.pid) }
        }
    }

    /// The processes whose program may be etcd, at the cost of one read for each process of the host.
    private static func candidates() -> [Int32] {
        guard let directory = opendir("/proc") else { return [] }
        defer { closedir(directory) }
        var found: [Int32] = []
        var start = [CChar](repeating: 0, count: Int(PATH_MAX) + 1)
        while let entry = readdir(directory) {
            let pid = withUnsafePointer(to: &entry.pointee.d_name.0) { atoi($0) }
            let file = pid > 0 ? open("/proc/\(pid)/cmdline", O_RDONLY | O_CLOEXEC) : -1
            guard file >= 0 else { continue }
            defer { close(file) }
            start[max(0, read(file, &start, Int(PATH_MAX)))] = 0
            if strstr(start, "etcd") != nil { found.append(pid) }
        }
        return found
    }

    private static func isEtcd(_ commandLine: [String]) -> Bool {
        commandLine.first?.split(separator: "/").last == "etcd"
    }

    private static func dataDirectory(_ commandLine: [String]) -> String? { value(of: "data-dir", in: commandLine) }

    private static func value(of name: String, in commandLine: [String]) -> String? {
        for (index, word) in commandLine.enumerated() {
            for flag in ["--\(name)", "-\(name)"] {
                if word.hasPrefix("\(flag)=") { return String(word.dropFirst(flag.count + 1)) }
                if word == flag, index + 1 < commandLine.count { return commandLine[index + 1] }
            }
        }
        return nil
    }

    private static func isSame(_ left: String, _ right: String) -> Bool {
        left.hasPrefix("/") && File.isSame(left, right)
    }
}

/// The process note in the home of a member.
///
/// It speeds up the search for the process, but it can be outdated.
struct ProcessNote {
    var identity: ProcessIdentity
    /// The size of the log when the process was started.
    ///
    /// Older lines belong to earlier processes.
    var logOffset: Int

    static func read(_ directory: MemberDirectory) -> ProcessNote? {
        // An unreadable note is treated like a missing one.
        guard let bytes = (try? LocalFiles.read(directory.processNotePath)) ?? nil else { return nil }
        let text = KeyValueText(bytes)
        guard let pid = text["pid"].flatMap({ Int32($0) }), let ticks = text["start-ticks"].flatMap({ UInt64($0) }),
            let offset = text["log-offset"].flatMap({ Int($0) })
        else { return nil }
        return ProcessNote(identity: ProcessIdentity(pid: pid, startTicks: ticks), logOffset: offset)
    }

    func write(to directory: MemberDirectory) throws(NodeError) {
        var text = KeyValueText()
        text["pid"] = "\(identity.pid)"
        text["start-ticks"] = "\(identity.startTicks)"
        text["log-offset"] = "\(logOffset)"
        let comment = "The last etcd process of this member. Written by Lodestone; can be deleted."
        try LocalFiles.replace(directory.processNotePath, with: text.bytes(comment: comment))
    }
}
