import Glibc
import Model
import System

/// The journal of an upload in parts: a file next to the staging file, written before the first part is sent.
///
/// A later process can use it to resume the upload, or to abort it if the writer no longer runs. It also distinguishes
/// uploads of this machine from those of other writers.
struct UploadJournal {
    static let suffix = ".upload"

    struct Entry: Structure, Equatable {
        var name = ""
        var uploadID = ""
        var token = ""
        /// The size of the staged file in bytes.
        var byteCount: Int64 = 0
        /// The size of the parts in bytes.
        var partByteCount: Int64 = 0

        static let fields: [Field<Entry>] = [
            Field("name", \.name, "The name of the object within the bucket.", required: true),
            Field("uploadID", \.uploadID, "The upload ID that the storage assigned.", required: true),
            Field("token", \.token, "The token that identifies the object of this upload.", required: true),
            Field("byteCount", \.byteCount, "The size of the staged file in bytes.", required: true),
            Field("partByteCount", \.partByteCount, "The size of the parts in bytes.", required: true),
        ]
    }

    let path: String

    init(besides stagingPath: String) {
        path = stagingPath + Self.suffix
    }

    /// An existing journal file.
    init(path: String) {
        self.path = path
    }

    var stagingPath: String { String(path.dropLast(Self.suffix.count)) }

    /// The content; nil if there is no journal or it is incomplete.
    func read() -> Entry? {
        guard let bytes = try? File.read(path, flags: O_NOFOLLOW, upTo: 1 << 14) else { return nil }
        guard let value = try? Value(json: bytes) else { return nil }
        var decoding = Decoding()
        return Entry.decode(value, &decoding)
    }

    /// Writes the journal and flushes it to disk, before the upload sends any part.
    func write(_ entry: Entry) throws(ArchiveError) {
        let bytes = Array(entry.encoded.json.utf8)
        do { try File.overwrite(path, with: bytes, flags: O_CREAT | O_TRUNC | O_NOFOLLOW) } catch {
            throw .system(
                error.call == "open" ? "creating a file" : "writing the upload journal", path, errno: error.code)
        }
        try FileTree.synchronize(File.parent(path))
    }

    /// Deletes the journal, if it exists.
    func remove() { unlink(path) }
}
