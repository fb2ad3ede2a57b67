import Model
import System

extension Files where Failure == FileError {
    /// Reads the text of a file of at most 1 MiB, without white space at its start and end.
    static func text(_ path: String) throws(FileError) -> String { try untrimmedText(path).trimmed }

    static func untrimmedText(_ path: String, limit: Int = 1 << 20) throws(FileError) -> String {
        guard let text = String(utf8File: try read(path, limit: limit)) else {
            throw FileError(path, "is not UTF-8 text; save it as UTF-8")
        }
        return text
    }
}
