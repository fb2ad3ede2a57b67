import Glibc
import Model
import System

/// The segment files: their names and the end of their complete frames.
enum SpoolSegment {
    static let suffix = ".revisions"
    private static let digits = 20

    /// The name of the segment that starts with a revision.
    ///
    /// The names sort in the order of the revisions.
    static func name(_ first: Int64) -> String {
        let number = String(first)
        return String(repeating: "0", count: max(digits - number.utf8.count, 0)) + number + suffix
    }

    /// The first revision of a segment, from its name.
    static func first(of name: String) -> Int64? { Int64(name.dropLast(suffix.count)) }

    /// Finds the end of the complete frames of a segment and removes everything after it.
    ///
    /// - Returns: the last revision and the size; nil if there is no complete frame.
    static func cutTorn(
        _ path: String, first: Int64
    ) throws(ReplicationError) -> (last: Int64, byteCount: Int)? {
        let descriptor = try SpoolFiles.open(path, O_RDWR)
        defer { close(descriptor) }
        let size = Int(max(lseek(descriptor, 0, SEEK_END), 0))
        var window = SpoolWindow(descriptor, path: path)
        var (end, next) = (0, first)
        while let header = try window.frame(at: end, limit: size) {
            guard header.revision == next else { throw damaged(path, "revision \(next) is missing") }
            next += 1
            end += header.byteCount
        }
        if end < size, ftruncate(descriptor, off_t(end)) != 0 {
            throw .failed("ftruncate", path)
        }
        return next == first ? nil : (next - 1, end)
    }

    /// The error for a file with unexpected content.
    static func damaged(_ path: String, _ what: String) -> ReplicationError {
        ReplicationError(
            .spool, path, what, remedy: "start again with a new snapshot of the source and an empty directory")
    }
}

/// The source of the recorded changes.
struct SpoolOrigin {
    var clusterID: ClusterID
    var base: Int64

    private static func path(in directory: String) -> String { "\(directory)/origin" }

    static func read(in directory: String) throws(ReplicationError) -> SpoolOrigin? {
        guard let bytes = try SpoolFiles.read(path(in: directory), upTo: 4096) else { return nil }
        let words = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace)
        guard words.count == 4, words[0] == "cluster", words[2] == "behind", let base = Int64(words[3]),
            let clusterID = ClusterID(text: words[1])
        else { throw SpoolSegment.damaged(path(in: directory), "it does not name the source of the changes") }
        return SpoolOrigin(clusterID: clusterID, base: base)
    }

    func write(in directory: String) throws(ReplicationError) {
        let path: String = Self.path(in: directory)
        try SpoolFiles.write(Array("cluster \(clusterID) behind \(base)\n".utf8), through: path + ".new", to: path)
    }
}
