import EtcdSettings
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

    /// The flags of members on other machines, from the command lines that they publish.
    ///
    /// A configuration file would replace the command line, so a member with one has no known flags.
    public static func read(from commandLines: [[String]]) -> [String: String] {
        common(to: commandLines.map { flags(commandLine: $0, environment: []) { _ in nil } })
    }

    private static func sources(at urls: Set<String>) -> [[String: String]] {
        ProcessTable.etcdProcesses().compactMap { process in
            let directory: String = "/proc/\(process.pid)"
            let environment = (try? LocalFiles.read("\(directory)/environ")) ?? nil
            let flags = flags(
                commandLine: process.commandLine,
                environment: (environment ?? []).split(separator: 0).map { String(decoding: $0, as: UTF8.self) },
                file: { try? LocalFiles.read($0.hasPrefix("/") ? $0 : "\(directory)/cwd/\($0)", upTo: 1 << 20) })
            let own = [flags["advertise-client-urls"], flags["listen-client-urls"]].compactMap(\.self)
                .flatMap { $0.split { $0 == "," || $0.isWhitespace }.map(String.init) }
            return own.contains(where: urls.contains) ? flags : nil
        }
    }

    /// The flags of one process; none if its configuration file cannot be read.
    static func flags(commandLine: [String], environment: [String], file: (String) -> [UInt8]?) -> [String: String] {
        let flags: FlagSet = EtcdStart(commandLine: commandLine, variables: EtcdStart.variables(in: environment)).flags
        guard let path = flags.configurationFile else { return flags.values }
        return file(path).flatMap { try? ConfigurationFile.flags(in: SettingsFile(path, $0)).values } ?? [:]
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
