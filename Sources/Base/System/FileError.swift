import Glibc

/// An error when reading or writing a file.
public struct FileError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The path, as the user gave it.
    public let path: String
    /// The reason as a part of a sentence, such as "permission denied".
    public let reason: String

    package init(_ path: String, _ reason: String) {
        self.path = path
        self.reason = reason
    }

    package init(_ path: String, errno code: CInt) {
        let refusal: String? = code == ELOOP ? LinkGuard.refusal(at: path) : nil
        self.init(path, refusal ?? SystemError.text(code).lowercased())
    }

    public var description: String { "\(path): \(reason)" }
}

extension FileError: SystemFailure {
    package static func system(call: String, path: String, code: Int32) -> FileError { FileError(path, errno: code) }
}
