import Glibc
import TestSupport

/// What to measure, and how.
struct BenchOptions: Sendable {
    /// The benchmarks, in this order.
    var names: [String] = []
    /// The `lodestone` executable.
    var lodestone = ".build/release/lodestone"
    /// Another `lodestone` executable, whose CPU the benchmark `period` compares.
    var baseline: String?
    /// Where everything that is written goes.
    var directory = "/tmp"
    /// How often every contender runs.
    var rounds = 3
    /// Whether backups, restores and migrations run only in their default form, beside what they are compared with.
    var isBrief = false
    /// How many keys the database holds; nil for what suits the benchmark.
    var givenKeys: Int?
    /// How many keys the database of most benchmarks holds.
    var keys: Int { givenKeys ?? 300_000 }
    /// How many bytes a value has.
    var valueSize = 1024
    /// What values are made of: `random` bytes, which nothing makes smaller, or `text`, as Kubernetes stores it.
    var values = "random"
    /// The etcd of the database, and of the restores and their stock tools.
    var etcd: RealEtcd.Version = .v3_4
    /// How many members a restored cluster has.
    var members = 1
    /// How many clusters there are in the fleet.
    var clusters = 1_000
    /// How often the health of each cluster of the fleet is inspected, in seconds.
    var interval = 10
    /// Which inspections the clusters of the fleet have: `health` or `all`.
    var inspections = "all"
    /// How many records are listed.
    var records = 10_000
    /// How many watches are held.
    var watches = 5_000
    /// How long the fleet is watched, and how long a row of `harm` lasts at least, in seconds.
    var window = 60
    /// How long a protected fleet may take for its first backups and inspections before it is watched, in seconds.
    var settle = 600
    /// The rows of the benchmark `harm`.
    var rows = HarmBenchmark.Row.allCases
    /// Whether its databases are in the page cache.
    var caches = HarmBenchmark.Cache.allCases
    /// How many revisions its storage misses.
    var revisions = 300_000

    /// This executable, for its workers; `/proc/self/exe` itself would be another's in another process.
    let executable: String

    /// Reads arguments.
    ///
    /// - Throws: `BenchError` for anything unknown.
    init(_ arguments: [String]) throws {
        var path = [CChar](repeating: 0, count: 4096)
        let count = readlink("/proc/self/exe", &path, path.count)
        guard count > 0 else { throw BenchError("the path of this executable is not known") }
        executable = String(decoding: path[..<count].map { UInt8(bitPattern: $0) }, as: UTF8.self)
        var rest = arguments[...]
        func number(_ option: String) throws -> Int {
            guard let text = rest.popFirst(), let number = Int(text), number > 0 else {
                throw BenchError("\(option) needs a number greater than 0")
            }
            return number
        }
        func choices<Choice: CaseIterable>(_ option: String) throws -> [Choice] {
            try (rest.popFirst() ?? "").split(separator: ",", omittingEmptySubsequences: false).map { name in
                guard let choice = Choice.allCases.first(where: { "\($0)" == name }) else {
                    throw BenchError(
                        "\(option) needs some of \(Choice.allCases.map { "\($0)" }.joined(separator: ","))")
                }
                return choice
            }
        }
        while let word = rest.popFirst() {
            switch word {
            case "--lodestone": lodestone = try rest.popFirst() ?? { throw BenchError("--lodestone needs a path") }()
            case "--baseline": baseline = try rest.popFirst() ?? { throw BenchError("--baseline needs a path") }()
            case "--directory": directory = try rest.popFirst() ?? { throw BenchError("--directory needs a path") }()
            case "--rounds": rounds = try number(word)
            case "--brief": isBrief = true
            case "--keys": givenKeys = try number(word)
            case "--value-size": valueSize = try number(word)
            case "--values":
                values = rest.popFirst() ?? ""
                guard ["random", "text"].contains(values) else { throw BenchError("--values needs random or text") }
            case "--etcd":
                guard let version = rest.popFirst().flatMap(RealEtcd.Version.init), version.directory != nil else {
                    let known = RealEtcd.Version.allCases.filter(RealEtcd.isAvailable).map(\.rawValue)
                    throw BenchError("--etcd needs one of \(known.joined(separator: ", "))")
                }
                etcd = version
            case "--members": members = try number(word)
            case "--clusters": clusters = try number(word)
            case "--interval": interval = try number(word)
            case "--inspections":
                inspections = rest.popFirst() ?? ""
                guard ["health", "all"].contains(inspections) else {
                    throw BenchError("--inspections needs health or all")
                }
            case "--records": records = try number(word)
            case "--watches": watches = try number(word)
            case "--rows": rows = try choices(word)
            case "--cache": caches = try choices(word)
            case "--revisions": revisions = try number(word)
            case "--settle": settle = try number(word)
            case "--window": window = try number(word)
            default:
                guard !word.hasPrefix("-") else { throw BenchError("there is no option \(word)") }
                names.append(word)
            }
        }
        guard directory.hasPrefix("/"), lodestone.hasPrefix("/") else {
            throw BenchError("--directory and --lodestone need absolute paths")
        }
    }

    /// Shows the progress of the benchmarks.
    func say(_ text: String) {
        Self.print("  \(text)", to: STDERR_FILENO)
    }

    /// Writes a line at once.
    static func print(_ text: String, to descriptor: Int32 = STDOUT_FILENO) {
        let line = Array("\(text)\n".utf8)
        _ = write(descriptor, line, line.count)
    }
}
