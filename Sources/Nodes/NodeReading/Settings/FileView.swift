import System

/// Where a path leads that a Pod or a service names.
package enum MemberPath: Sendable, Equatable {
    /// A path of the node; `readOnlyBy` names the setting that forbids the program to write there.
    case node(String, readOnlyBy: String? = nil)
    /// It exists only for the program; `by` names the setting that hides the node's files, and is nil outside all volumes.
    case container(by: String?)

    package var onNode: String? { if case .node(let path, _) = self { path } else { nil } }
}

/// The files of the node as a Pod or a service sees them.
package struct FileView: Sendable {
    /// The target of the link at a path of the node; nil if that is no link.
    package typealias Links = @Sendable (String) -> String?

    private typealias Place = (inside: [Substring], outside: String?, setting: String?)
    private typealias Right = (inside: [Substring], readOnlyBy: String?)

    /// The longest entry above a path decides; of two equal ones, the later one.
    private var places: [Place]
    private var rights: [Right] = []
    private let links: Links
    /// The working directory.
    package var directory: String = "/"

    /// The kernel follows as many links in one path.
    private static let mostLinks: Int = 40

    /// The view of a program whose root is this directory of the node; nil for the root of an image.
    package init(root: String?, links: @escaping Links) {
        places = [([], root, nil)]
        self.links = links
    }

    /// The links on a disk.
    package static func links(in files: NodeFiles) -> Links { { File.target(ofLink: files.path($0)) } }

    /// Shows a path of the node at another one; with nil, files that the node does not have.
    package mutating func mount(_ outside: String?, at inside: String, isReadOnly: Bool = false, by setting: String) {
        let names: [Substring] = follow(inside)
        places.append((names, outside, setting))
        rights.append((names, isReadOnly ? setting : nil))
    }

    /// Forbids or allows writing below a path.
    package mutating func protect(_ inside: String, isReadOnly: Bool, by setting: String) {
        rights.append((follow(inside), isReadOnly ? setting : nil))
    }

    /// Follows links as the program does, for which an absolute target begins at its own root.
    ///
    /// The result keeps the name of a link that leads to the same file on the node.
    package func place(of path: String) -> MemberPath {
        let whole: String = path.hasPrefix("/") ? path : "\(directory)/\(path)"
        let found: MemberPath = place(of: follow(whole))
        guard case .node(let target, let readOnlyBy) = found,
            let named = place(of: whole.split(separator: "/").filter { $0 != "." }).onNode, !whole.contains("/..")
        else { return found }
        let node: FileView = FileView(root: "/", links: links)
        return node.follow(named) == node.follow(target) ? .node(named, readOnlyBy: readOnlyBy) : found
    }

    private func place(of names: [Substring]) -> MemberPath {
        let above: [Place] = places.reversed().filter { names.starts(with: $0.inside) }
        guard let mount = above.max(by: { $0.inside.count < $1.inside.count }) else { return .container(by: nil) }
        guard let outside = mount.outside else { return .container(by: mount.setting) }
        let right: Right? = rights.reversed().filter { names.starts(with: $0.inside) }.max {
            $0.inside.count < $1.inside.count
        }
        return .node(
            Self.path(outside.split(separator: "/") + names.dropFirst(mount.inside.count)),
            readOnlyBy: right?.readOnlyBy)
    }

    /// The names of a path without links and dots.
    private func follow(_ path: String) -> [Substring] {
        var done: [Substring] = []
        var rest: [Substring] = path.split(separator: "/").reversed()
        var count: Int = 0
        while let name = rest.popLast() {
            guard name != "." else { continue }
            done = name == ".." ? Array(done.dropLast()) : done + [name]
            // The node itself follows a link that is the source of a mount.
            guard count < Self.mostLinks, !places.contains(where: { $0.inside == done }),
                let target = place(of: done).onNode.flatMap(links)
            else { continue }
            count += 1
            done = target.hasPrefix("/") ? [] : Array(done.dropLast())
            rest += target.split(separator: "/").reversed()
        }
        return done
    }

    private static func path(_ names: [Substring]) -> String { "/" + names.joined(separator: "/") }
}

extension FileView {
    /// The view of a service, by the words of its settings (systemd.exec).
    package init(unit settings: [String: [String]], links: @escaping Links) {
        func words(_ name: String) -> [String] { (settings[name] ?? []).filter { !$0.isEmpty } }
        func choice(_ name: String) -> String {
            let word: String = words(name).last?.lowercased() ?? "no"
            return ["1", "true", "on"].contains(word) ? "yes" : ["0", "false", "off"].contains(word) ? "no" : word
        }
        func path(_ word: some StringProtocol) -> String { String(word.drop { "-+".contains($0) }) }
        self.init(root: words("RootDirectory").last ?? "/", links: links)
        if !words("RootImage").isEmpty { mount(nil, at: "/", by: "RootImage=") }
        let system: [String] = ["/usr", "/boot", "/efi"]
        let protected: [String: [String]] = ["yes": system, "full": system + ["/etc"], "strict": ["/"]]
        for place in protected[choice("ProtectSystem")] ?? [] { protect(place, isReadOnly: true, by: "ProtectSystem=") }
        let homes: [String] = ["/home", "/root", "/run/user"]
        for place in homes + ["/dev"] { protect(place, isReadOnly: false, by: "") }
        for place in homes where choice("ProtectHome") != "no" {
            if choice("ProtectHome") == "read-only" {
                protect(place, isReadOnly: true, by: "ProtectHome=")
            } else {
                mount(nil, at: place, by: "ProtectHome=")
            }
        }
        for place in ["/tmp", "/var/tmp"] where choice("PrivateTmp") != "no" {
            mount(nil, at: place, by: "PrivateTmp=")
        }
        for name in ["TemporaryFileSystem", "InaccessiblePaths"] {
            for word in words(name) { mount(nil, at: path(word.prefix { $0 != ":" }), by: "\(name)=") }
        }
        for name in ["BindPaths", "BindReadOnlyPaths"] {
            for parts in words(name).map({ $0.split(separator: ":").map(path) }) where !parts.isEmpty {
                mount(parts[0], at: parts[min(1, parts.count - 1)], isReadOnly: name != "BindPaths", by: "\(name)=")
            }
        }
        for word in words("ReadOnlyPaths") { protect(path(word), isReadOnly: true, by: "ReadOnlyPaths=") }
        for word in words("ReadWritePaths") { protect(path(word), isReadOnly: false, by: "ReadWritePaths=") }
        let parents: [(String, String)] = [
            ("StateDirectory", "/var/lib"), ("CacheDirectory", "/var/cache"), ("LogsDirectory", "/var/log"),
            ("RuntimeDirectory", "/run"),
        ]
        for (name, parent) in parents {
            for place in words(name).map({ "\(parent)/\($0.prefix { $0 != ":" })" }) {
                mount(place, at: place, by: "\(name)=")
            }
        }
    }
}
