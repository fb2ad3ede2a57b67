import System
import Threads

/// Reads the flags of etcd processes on this machine that another system runs, so that a copy of their cluster accepts
/// the same requests.
public enum ForeignFlags {
    /// The flags on which clients rely.
    ///
    /// A request that the source accepts can exceed a default of the destination.
    private static let names = [
        "max-request-bytes", "max-txn-ops", "max-concurrent-streams", "grpc-keepalive-min-time",
        "auto-compaction-mode", "auto-compaction-retention", "quota-backend-bytes",
    ]

    /// The flags of the processes that serve at these client URLs, from command line, environment and configuration
    /// file.
    ///
    /// The result is empty for members on other machines. A flag counts only if all found members have the same value.
    public static func read(ofMembersAt urls: Set<String>) async -> [String: String] {
        // The work reads files of all processes, so it has its own thread. Only cancellation ends it early.
        (try? await BlockingTask.run { common(to: sources(at: urls)) }) ?? [:]
    }

    private static func sources(at urls: Set<String>) -> [[String: String]] {
        ProcessTable.etcdProcesses().compactMap { process in
            let environment = (try? LocalFiles.read("/proc/\(process.pid)/environ")) ?? nil
            let flags = flags(
                commandLine: process.commandLine,
                environment: (environment ?? []).split(separator: 0).map { String(decoding: $0, as: UTF8.self) },
                file: { path in
                    let bytes = path.hasPrefix("/") ? (try? LocalFiles.read(path)) ?? nil : nil
                    return bytes.map { String(decoding: $0, as: UTF8.self) }
                })
            let own = [flags["advertise-client-urls"], flags["listen-client-urls"]].compactMap(\.self)
                .flatMap { $0.split(separator: ",").map(String.init) }
            return own.contains(where: urls.contains) ? flags : nil
        }
    }

    /// The flags of one process.
    ///
    /// As in etcd, a configuration file replaces all other flags, and the command line comes before the environment.
    static func flags(
        commandLine: [String], environment: [String], file: (String) -> String?
    ) -> [String: String] {
        var flags: [String: String] = [:]
        for variable in environment where variable.hasPrefix("ETCD_") {
            guard let equals = variable.firstIndex(of: "=") else { continue }
            let name = variable[..<equals].dropFirst(5).lowercased().map { $0 == "_" ? "-" : $0 }
            flags[String(name)] = String(variable[variable.index(after: equals)...])
        }
        var words = commandLine.dropFirst()
        while let word = words.popFirst() {
            guard word.hasPrefix("-") else { continue }
            let name = word.drop { $0 == "-" }
            if let equals = name.firstIndex(of: "=") {
                flags[String(name[..<equals])] = String(name[name.index(after: equals)...])
            } else if let value = words.first, !value.hasPrefix("-") {
                flags[String(name)] = value
                words = words.dropFirst()
            }
        }
        guard let text = flags["config-file"].flatMap(file) else { return flags }
        flags = [:]
        for line in text.split(whereSeparator: \.isNewline) where line.first?.isWhitespace == false {
            guard let colon = line.firstIndex(of: ":") else { continue }
            let value = line[line.index(after: colon)...].filter { !$0.isWhitespace && $0 != "\"" && $0 != "'" }
            flags[String(line[..<colon])] = value
        }
        return flags
    }

    static func common(to sources: [[String: String]]) -> [String: String] {
        var common: [String: String] = [:]
        for name in names {
            let values = Set(sources.map { $0[name] ?? "" })
            guard values.count == 1, let value = values.first, !value.isEmpty else { continue }
            common[name] = value
        }
        return common
    }
}
