package import Model
import NodeReading

/// Which node files the user lets a restore write, and where.
package struct NodeFileWish: Sendable {
    /// Which files are written.
    package enum Mode: String, CaseIterable, Sendable {
        case missing
        case replace
        case skip = "none"
    }

    package let mode: Mode
    /// The places outside those of the distribution.
    package let allowed: [String]

    package init(mode: Mode = .missing, allowed: [String] = []) {
        self.mode = mode
        self.allowed = allowed
    }

    /// The options that allow these paths.
    package static func allowing(_ paths: [String]) -> ShellCommand {
        let directories: [String] = paths.map(NodeFiles.directory)
        let places: [String] = zip(paths, directories).map { path, directory in
            !directory.isEmpty && directories.count { $0 == directory } > 1 ? directory : path
        }
        return ShellCommand(arguments: Set(places).sorted().flatMap { ["--allow-path", $0] })
    }
}
