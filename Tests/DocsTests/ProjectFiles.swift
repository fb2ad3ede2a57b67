import TestSupport
import Testing

/// The files of the project that these tests read.
enum ProjectFiles {
    /// A file with its path below the root.
    struct File {
        let path: String
        let text: String

        /// The last part of the path.
        var name: Substring { path.split(separator: "/").last ?? "" }
    }

    /// The files below some paths with one of some endings.
    static func files(below paths: [String], endings: [String]) async throws -> [File] {
        let found = try await ChildProcess.run(
            "/usr/bin/find", paths.map { "\(Project.root)/\($0)" } + ["-type", "f", "-size", "-1024k"])
        let paths = found.output.split(separator: "\n").filter { path in endings.contains { path.hasSuffix($0) } }
        return try paths.sorted().map { path in
            let text = try #require(readTextFile(String(path)))
            return File(path: String(path.dropFirst(Project.root.utf8.count + 1)), text: text)
        }
    }

    /// The texts that match an extended regular expression in the files below some paths.
    static func matches(of pattern: String, below paths: [String]) async throws -> Set<Substring> {
        let script = #"grep -rIohE "$0" "$@" | sort -u"#
        let found = try await ChildProcess.run(
            "/bin/sh", ["-c", script, pattern] + paths.map { "\(Project.root)/\($0)" }, timeout: .seconds(120))
        try #require(found.errors.isEmpty, "\(found.errors)")
        return Set(found.output.split(separator: "\n"))
    }

    /// The lines of a list in `Tests/Fixtures/Released`, without its comments.
    static func released(_ file: String) throws -> [String] {
        let text: String = try #require(readTextFile("\(Project.root)/Tests/Fixtures/Released/\(file)"))
        let lines: [String] = text.split(separator: "\n").filter { !$0.hasPrefix("#") }.map { String($0) }
        try #require(!lines.isEmpty)
        return lines
    }

    /// All Swift code of the product.
    static func sources() async throws -> [File] { try await files(below: ["Sources"], endings: [".swift"]) }

    /// The manual.
    static func docs() async throws -> [File] {
        try await files(
            below: ["docs", "README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md"], endings: [".md"])
    }
}
