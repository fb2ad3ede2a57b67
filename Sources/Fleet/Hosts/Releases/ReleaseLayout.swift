import Model

/// The layout of etcd's release archives: one folder `etcd-vVERSION-linux-ARCHITECTURE` with the programs.
struct ReleaseLayout {
    /// The programs that are installed; the documents are not.
    static let programs: [String] = ["etcd", "etcdctl", "etcdutl"]
    /// The number of bytes at the start of a program that show its architecture.
    static let headSize: Int = 20
    /// Official archives have up to 200 entries.
    private static let entryLimit: Int = 10_000

    private(set) var version: String = ""
    private(set) var architecture: String = ""
    private var folder: String = ""
    private var entries: Int = 0
    /// The first bytes of each program.
    var heads: [String: [UInt8]] = [:]

    /// Checks the next entry.
    ///
    /// - Returns: The name of the program that it is; nil for anything else.
    mutating func admit(_ entry: TarReader.Entry) throws(ReleaseProblem) -> String? {
        entries += 1
        guard entries <= Self.entryLimit else { throw ReleaseProblem("it has more than \(Self.entryLimit) entries") }
        let (names, shown) = (Self.names(of: entry.path), Self.quoted(entry.path))
        if names.isEmpty, entry.kind == .directory, !Self.isAbsolute(entry.path) { return nil }
        guard !Self.isAbsolute(entry.path), !names.contains(".."), let first = names.first,
            folder.isEmpty || first == folder
        else { throw ReleaseProblem("the path \(shown) lies outside the archive's folder") }
        if folder.isEmpty { try read(folder: first) }
        switch entry.kind {
        case .symbolicLink(let target) where !isInside(target, from: names.dropLast()),
            .hardLink(let target) where !isInside(target, from: []):
            throw ReleaseProblem("the link \(shown) leads to \(Self.quoted(target)), outside the archive's folder")
        case .other: throw ReleaseProblem("\(shown) is no file, directory or link")
        default: break
        }
        guard names.count == 2, Self.programs.contains(names[1]) else { return nil }
        guard entry.kind == .file else { throw ReleaseProblem("the program \(shown) is no regular file") }
        guard heads.updateValue([], forKey: names[1]) == nil else { throw ReleaseProblem("it has \(shown) twice") }
        return names[1]
    }

    /// Checks that the archive had etcd, and that its programs are for the architecture in the name of its folder.
    func finish() throws(ReleaseProblem) {
        guard heads["etcd"] != nil else { throw ReleaseProblem("it has no program etcd") }
        for (name, head) in heads.sorted(by: { $0.key < $1.key }) {
            guard EtcdReleaseSpec.architecture(ofProgram: head) == architecture else {
                throw ReleaseProblem("\(folder)/\(name) is no program for Linux on \(architecture)")
            }
        }
    }

    private mutating func read(folder name: String) throws(ReleaseProblem) {
        let words = name.split(separator: "-", omittingEmptySubsequences: false).map(String.init)
        guard words.count == 4, words[0] == "etcd", words[2] == "linux",
            EtcdReleaseSpec.architectures.contains(words[3]),
            let release = EtcdVersion(String(words[1].dropFirst())), words[1] == "v\(release)"
        else {
            throw ReleaseProblem(
                "it begins with \(Self.quoted(name)), but a release for Linux has one folder such as "
                    + "etcd-v3.5.30-linux-amd64")
        }
        (folder, version, architecture) = (name, release.description, words[3])
    }

    /// Whether the target of a link stays in the folder at each step.
    private func isInside(_ target: String, from start: ArraySlice<String>) -> Bool {
        var place = Array(start)
        for name in Self.names(of: target) {
            if name == ".." { _ = place.popLast() } else { place.append(name) }
            guard place.first == folder else { return false }
        }
        return !Self.isAbsolute(target) && place.first == folder
    }

    private static func isAbsolute(_ path: String) -> Bool { path.utf8.first == UInt8(ascii: "/") }

    private static func names(of path: String) -> [String] {
        path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }.filter { $0 != "." }
    }

    private static func quoted(_ path: String) -> String { "\"\(String(path.unicodeScalars.prefix(200)).inert)\"" }
}
