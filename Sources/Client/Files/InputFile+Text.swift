import Model
import System

extension InputFile {
    /// Reads the text of a file of at most 1 MiB, without white space at its start and end.
    static func text(_ path: String) throws(FileError) -> String {
        guard let text = String(validating: SavedText.utf8(try read(path, limit: 1 << 20)), as: UTF8.self) else {
            throw FileError(path, "is not UTF-8 text")
        }
        return text.trimmed
    }
}
