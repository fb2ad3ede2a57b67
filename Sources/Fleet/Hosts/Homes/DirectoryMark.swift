import System

/// A random text in a directory, by which two machines find out whether the same path is the same directory.
public struct DirectoryMark: Sendable {
    private let path: String

    public init(in directory: String) {
        path = "\(directory)/.lodestone-mark"
    }

    /// The text; empty if there is none, or if it cannot be read.
    public var text: String {
        String(decoding: (try? LocalFiles.read(path, upTo: 16)) ?? [], as: UTF8.self)
    }

    /// Writes a mark if the directory has none; without one, the directory counts as not shared.
    public func create() {
        guard LocalFiles.size(path) == nil else { return }
        let text = String(UInt64.random(in: 1 ... .max), radix: 36)
        try? LocalFiles.replace(path, with: Array(text.utf8), mode: 0o644)
    }
}
