import Glibc
import System
internal import Threads

/// Finds installed etcd binaries by version.
///
/// The search covers `etcd` in every search directory and in its subdirectories, such as `3.5.1/etcd`,
/// `etcd-3.5.1/etcd` or `3.5.1/bin/etcd`. The version is the one that `etcd --version` prints, whatever the name of the directory.
public actor EtcdBinaries {
    private let directories: [String]
    /// The directories of programs, whose subdirectories are not searched.
    private let programDirectories: Set<String>
    /// The directory of the releases from the controller, which users do not fill.
    private let fetched: String?
    private var versions: [FileStamp: String] = [:]
    private let executor = BlockingExecutor()

    /// The actor runs on its own thread, because starting a program blocks.
    public nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    /// Creates a search through `directories`, then `/usr/local/bin` and `/usr/bin`, then `path` (a `PATH`).
    ///
    /// `fetched` comes last, so that a version which is installed on the machine is preferred.
    public init(directories: [String] = [], path: String = "", fetched: String? = nil) {
        self.fetched = fetched
        var seen: Set<String> = []
        let onPath = ["/usr/local/bin", "/usr/bin"] + path.split(separator: ":").map(String.init)
        // A directory that the user named is searched, whatever its name.
        let named = directories.map { $0.count > 1 && $0.hasSuffix("/") ? String($0.dropLast()) : $0 }
        self.directories = (named + onPath).filter { $0.hasPrefix("/") && seen.insert($0).inserted }
        programDirectories = Set(onPath).subtracting(named)
    }

    /// Finds the binary of a version such as `3.4.23`.
    ///
    /// For `3.4` the newest patch version is returned.
    ///
    /// - Throws: `binaryMissing` with the installed versions and the searched directories.
    public func find(_ wanted: String) throws(NodeError) -> EtcdBinary {
        let found = all()
        let fitting = found.filter { $0.satisfies(wanted) }
        // If a version is installed several times, the first one in search order is used.
        guard let best = fitting.first(where: { candidate in !fitting.contains { candidate.precedes($0) } }) else {
            throw .binaryMissing(wanted: wanted, found: found, searched: directories)
        }
        return best
    }

    /// All installed etcd binaries that print their version, in search order.
    public func all() -> [EtcdBinary] {
        var seen: Set<FileStamp> = []
        return candidates().compactMap { path in
            guard let stamp = FileStamp(path), seen.insert(stamp).inserted else { return nil }
            guard let version = version(of: path, stamp) else { return nil }
            return EtcdBinary(path: path, version: version)
        }
    }

    /// The installed versions in search order, each one once.
    func distinctVersions() -> [String] {
        var seen: Set<String> = []
        return all().map(\.version).filter { seen.insert($0).inserted }
    }

    private func candidates() -> [String] {
        (directories + [fetched].compactMap(\.self)).flatMap { directory -> [String] in
            // A missing or unreadable directory contains no binaries.
            let below = programDirectories.contains(directory) ? [] : (try? LocalFiles.names(in: directory)) ?? []
            let paths: [String] =
                ["\(directory)/etcd"]
                + below.flatMap { name in ["\(directory)/\(name)/etcd", "\(directory)/\(name)/bin/etcd"] }
            return paths.filter { path in access(path, X_OK) == 0 }
        }
    }

    private func version(of path: String, _ stamp: FileStamp) -> String? {
        if let known = versions[stamp] { return known }
        // A program that cannot be run is ignored.
        guard let output = try? Spawn.run(path, ["--version"], timeout: .seconds(10)).output else { return nil }
        versions[stamp] = Self.version(in: output)
        return versions[stamp]
    }

    /// The version in what `etcd --version` prints.
    static func version(in output: String) -> String? {
        let label = "etcd Version: "
        guard let line = output.split(separator: "\n").first(where: { $0.hasPrefix(label) }) else { return nil }
        return String(line.dropFirst(label.count).filter { !$0.isWhitespace })
    }
}
