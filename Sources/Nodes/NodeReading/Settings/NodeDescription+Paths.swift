import Diagnosis
import EtcdSettings
import Model
import System

extension NodeDescription {
    /// Whether `dataDirectory` has the files that etcd reads and writes.
    package var hasDataOnNode: Bool { dataDirectory != nil && !misplaced.contains(where: \.isData) }

    /// Whether a path means its data directory, however it is written, and also if that directory is gone.
    package func hasData(at path: String) -> Bool {
        guard let dataDirectory else { return false }
        var own: [Substring] = dataDirectory.split(separator: "/").filter { $0 != "." }
        var other: [Substring] = path.split(separator: "/").filter { $0 != "." }
        func whole(_ names: [Substring]) -> String { "/" + names.joined(separator: "/") }
        while own != other, !File.isSame(whole(own), whole(other)) {
            guard !File.exists(whole(own)), let name = own.popLast(), name == other.popLast() else { return false }
        }
        return true
    }

    /// Notes the paths that etcd cannot use on the node, and forgets the named files that it does not see.
    mutating func findMisplacedPaths(in view: FileView) {
        let directories: [(String, String?)] = [("data-dir", flags["data-dir"]), ("wal-dir", flags["wal-dir"])]
        for case (let flag, let path?) in directories {
            let parts: [String] =
                flag != "data-dir"
                ? [] : ["member", "member/snap/db"] + (flags["wal-dir"] == nil ? ["member/wal"] : [])
            misplaced += [Self.flaw(of: flag, path, parts: parts, in: view)].compactMap(\.self)
        }
        for (flag, path) in namedPaths.sorted(by: { $0.key < $1.key }) {
            guard case .container(let setting) = view.place(of: path), let file = namedFiles[flag],
                !credentialFiles.contains(file)
            else { continue }
            misplaced.append(MisplacedPath(flag, path, .notOnNode(by: setting)))
            namedFiles[flag] = nil
        }
    }

    /// The paths of `namedFiles` as the settings have them.
    package var namedPaths: [String: String] {
        flags.merging(EtcdStart.variables(in: Self.list(flags["auth-token"]))) { $1 }
            .filter { namedFiles[$0.key] != nil }
    }

    private static func flaw(of flag: String, _ path: String, parts: [String], in view: FileView) -> MisplacedPath? {
        let top: String? = view.place(of: path).onNode
        for end in [""] + parts.map({ "/\($0)" }) {
            switch view.place(of: path + end) {
            case .container(let setting): return MisplacedPath(flag, path + end, .notOnNode(by: setting))
            case .node(_, let setting?): return MisplacedPath(flag, path + end, .readOnly(by: setting))
            case .node(let place, nil) where place != top.map({ $0 + end }):
                return MisplacedPath(flag, path + end, .apart(place))
            case .node: continue
            }
        }
        return nil
    }
}
