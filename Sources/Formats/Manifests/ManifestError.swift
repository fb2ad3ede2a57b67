public import Model

/// One problem in a manifest, with its file, line, record and field.
public struct ManifestProblem: Sendable, Hashable, CustomStringConvertible {
    /// The file name from the command line.
    public let file: String
    /// The line, from 1.
    public let line: Int
    /// The kind and name of the record, as far as they could be read.
    public let record: String
    /// The field; empty if the problem is not in a single field.
    public let path: FieldPath
    public let message: String

    public init(file: String, line: Int, record: String = "", path: FieldPath = FieldPath(), message: String) {
        self.file = file
        self.line = line
        self.record = record
        self.path = path
        self.message = message
    }

    /// One line in the format of compiler messages, so that editors can open the position.
    public var description: String {
        let subject = [record, path.description].filter { !$0.isEmpty }.map { "\($0): " }.joined()
        return "\(file):\(line): \(subject)\(message)"
    }
}

/// Invalid manifests, with the problems of all of them.
public struct ManifestError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The problems, in the order of files and lines.
    public let problems: [ManifestProblem]

    public init(_ problems: [ManifestProblem]) {
        self.problems = problems
    }

    /// One line for each problem.
    public var description: String { problems.map(\.description).joined(separator: "\n") }
}
