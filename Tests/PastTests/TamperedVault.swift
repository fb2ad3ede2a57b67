import Etcd
import Model
import Past
import System
import TestSupport
import Testing

@testable import Archive

/// The encrypted objects of a cluster, and the means of someone who may write to their storage but has no key.
///
/// A twin has the same keys at the same revisions, with other values, so that no replay notices its data. The storage has
/// some of that data encrypted and withdrawn, as from a wrong member. The rest is there to be added without encryption.
struct TamperedVault {
    /// The objects by their paths below the incarnation.
    typealias Files = [String: [UInt8]]

    static let first: Int64 = 10
    static let last: Int64 = 40

    private let cluster: RecordedCluster
    private(set) var files: Files = [:]
    private var forged: Files = [:]
    /// The keys and values that the cluster had at each revision.
    private(set) var states: [Int64: [[UInt8]: [UInt8]]] = [:]

    init(of cluster: RecordedCluster) async throws {
        self.cluster = cluster
        let id = try await cluster.client.status().header.clusterID.text
        let (plain, wrong) = ("\(cluster.directory)/plain", "\(cluster.directory)/wrong")
        try await RecordedCluster.run(isSealed: false) { twin in
            let forger = try twin.storing(in: plain, form: StoredForm(compression: .zstd))
            let member = try twin.storing(in: wrong, form: cluster.form)
            for revision in 2...(Self.last + 6) {
                try await twin.put("k\(revision % 7)", "other \(revision)")
                if [10, 22, 30, 44].contains(revision) {
                    try await forger.backUp(as: Self.name(revision)) { $0.cluster.id = id }
                }
                if revision > 10, revision % 3 == 1 { try await forger.record(after: revision - 3, through: revision) }
                if revision == 18 { try await member.backUp(as: Self.name(18)) { $0.cluster.id = id } }
                if (17...19).contains(revision) { try await member.record(after: revision - 1, through: revision) }
            }
        }
        forged = try Self.read("\(plain)/backups/default/orders/one").filter { $0.key.contains("/") }
        var state: [[UInt8]: [UInt8]] = [:]
        for revision in 2...Self.last {
            try await cluster.put("k\(revision % 7)", "own \(revision)")
            state[Array("k\(revision % 7)".utf8)] = Array("own \(revision)".utf8)
            states[revision] = state
            if revision == 20 { try await withdraw(try Self.read("\(wrong)/backups/default/orders/one")) }
            if [10, 22, 34].contains(revision) { try await cluster.backUp(as: Self.name(revision)) }
            if revision > 10, revision % 3 == 1 { try await cluster.record(after: revision - 3, through: revision) }
        }
        files = try Self.read(cluster.stored)
    }

    private func withdraw(_ objects: Files) async throws {
        for (path, bytes) in objects where path.contains("/") {
            try write(bytes, to: path)
            let key = try ObjectKey(RecordedCluster.id.key().components + path.split(separator: "/").map(String.init))
            let name = path.hasPrefix("log/") ? LogListing.mark(of: key) : WithdrawalMarks.ofBackup
            try await Withdrawal.mark(
                try ObjectKey(key.directory + [name]), in: cluster.place.storage, "wrong", key: cluster.form.key)
        }
    }

    private static func name(_ revision: Int64) -> String {
        RecordedCluster.time(of: revision).description.filter(\.isNumber) + "-r\(revision)-00000000"
    }

    private static func read(_ root: String) throws -> Files {
        Dictionary(uniqueKeysWithValues: try filePaths(below: root).map { ($0, try readFile("\(root)/\($0)")) })
    }

    private func write(_ bytes: [UInt8], to path: String) throws {
        try File.makeDirectory(File.parent("\(cluster.stored)/\(path)"))
        try writeFile(bytes, to: "\(cluster.stored)/\(path)")
    }

    /// Gives the storage exactly these objects.
    func store(_ files: Files) throws {
        removeTree(cluster.stored)
        for (path, bytes) in files { try write(bytes, to: path) }
    }

    /// Whether any of the cluster's own objects with a later revision is left under its name.
    func hasObjects(after revision: Int64, in present: Files) -> Bool {
        files.keys.contains { path in
            guard present[path] != nil, !path.contains("withdrawn") else { return false }
            let segment = LogSegmentName(objectName: String(path.dropFirst(4)))
            let backup = [Int64(10), 22, 34].first { path.hasPrefix(Self.name($0)) }
            return segment.map { $0.through - $0.after > 1 && $0.through > revision } ?? ((backup ?? 0) > revision)
        }
    }

    /// Makes one change, and describes it.
    func tamper(_ files: inout Files, _ random: inout SeededRandom) throws -> String {
        func pick(_ names: some Sequence<String>) -> String { names.sorted().randomElement(using: &random) ?? "none" }
        let path = pick(files.keys)
        let folder = pick(Set(files.keys.map { String($0.prefix { $0 != "/" }) }).filter { $0.contains("-r") })
        let segment = pick(files.keys.filter { $0.hasPrefix("log/0") })
        switch Int.random(in: 0..<14, using: &random) {
        case 0:
            guard let index = files[path]?.indices.randomElement(using: &random) else { return "nothing" }
            files[path]?[index] ^= 1
            return "flip a bit of \(path) at \(index)"
        case 1:
            files[path] = Array(files[path, default: []].dropLast(1 + Int.random(in: 0..<50, using: &random)))
            return "cut \(path)"
        case 2:
            files[path] = nil
            return "remove \(path)"
        case 3:
            files = files.filter { !$0.key.hasPrefix(folder) }
            return "remove \(folder)"
        case 4:
            let other = pick(files.keys.filter { $0.suffix(6) == path.suffix(6) })
            let bytes = files[path]
            files[path] = files[other]
            files[other] = bytes
            return "swap \(path) and \(other)"
        case 5:
            files = files.filter { !$0.key.contains("withdrawn") }
            return "remove all marks"
        case 6:
            let mark = pick(["\(folder)/withdrawn", "log/withdrawn-\(segment.dropFirst(4).prefix(43))"])
            files[mark] = []
            return "add \(mark)"
        case 7, 8:
            let stem = pick(Set(forged.keys.map { String($0.prefix($0.hasPrefix("log/") ? 47 : 27)) }))
            let replaces = Bool.random(using: &random)
            if replaces { files = files.filter { !$0.key.hasPrefix(stem) } }
            files.merge(forged.filter { $0.key.hasPrefix(stem) }) { $1 }
            return "\(replaces ? "replace by" : "add") the plain \(stem)"
        case 9:
            let removes = Bool.random(using: &random)
            if removes { files = files.filter { !$0.key.hasPrefix("log/") } }
            files.merge(forged.filter { $0.key.hasPrefix("log/") }) { $1 }
            return "\(removes ? "replace by" : "add") the plain log"
        case 10:
            let start = Int64.random(in: Self.first...Self.last, using: &random)
            let name = "log/\(LogSegmentName(after: start, through: start + 3)).zst.sealed"
            files[name] = files[segment]
            return "copy \(segment) to \(name)"
        default: return "in \(folder), " + edit(&files["\(folder)/manifest.json"], &random)
        }
    }

    private func edit(_ bytes: inout [UInt8]?, _ random: inout SeededRandom) -> String {
        guard var document = try? Value(json: bytes ?? []) else { return "nothing" }
        let revision = Int64.random(in: 1...50, using: &random)
        let time = Value.string(RecordedCluster.time(of: revision).description)
        let change = ["replaced", "revision", "times", "doubt", "key", "members"].randomElement(using: &random) ?? ""
        switch change {
        case "replaced": document["replaced"] = ["log": .integer(revision)]
        case "revision": document["content"]?["revision"] = .integer(revision)
        case "times": for member in ["started", "finished"] { document[member] = time }
        case "doubt": document["doubt"] = "wrong"
        case "key": document["stored"]?["encryption"]?["keyID"] = "lost"
        default: document["members"] = []
        }
        let strips = Bool.random(using: &random)
        if strips { document["authentication"] = nil }
        bytes = document.jsonBytes
        return "change \(change) to \(revision)" + (strips ? ", and remove the authentication" : "")
    }
}
