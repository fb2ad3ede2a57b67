import Glibc
import Model
import System

/// The only limit of a segment: it must fit into the memory of its reader.
///
/// A segment has whole revisions, and one deletion can name all keys of a cluster.
enum SegmentMemory {
    /// Three quarters of the memory of this machine or container, in bytes.
    static let limit: Int = {
        let machine: Int = sysconf(Int32(_SC_PHYS_PAGES)) * sysconf(Int32(_SC_PAGESIZE))
        let text: [UInt8] = (try? File.read("/sys/fs/cgroup/memory.max", upTo: 64)) ?? []
        return min(machine, Int(String(decoding: text.dropLast(), as: UTF8.self)) ?? .max) / 4 * 3
    }()

    /// Throws an error that does not call the segment damaged, if so many bytes do not fit.
    static func require(_ byteCount: Int, _ subject: String) throws(ArchiveError) {
        guard byteCount > limit else { return }
        throw ArchiveError(
            .unsupportedForm, subject, "it needs more than \(ByteCount(Int64(limit)).rounded) of memory",
            remedy: "read it on a machine with more memory, or restore from a later backup")
    }
}
