import CMalloc
import Glibc
import Threads

/// Makes glibc's allocator return free memory to the system.
///
/// Each backup, restore or read of the past has threads of its own, which take turns in up to eight arenas for each
/// core. By default, every arena keeps the most memory that it ever needed.
enum Heap {
    /// The free bytes that an arena keeps at its end.
    ///
    /// `malloc_trim` shortens only the first arena. Without a fixed value, glibc raises this limit to twice the largest
    /// block that was freed, up to 64 MiB.
    private static let keptBytes: Int32 = 1 << 20
    /// The size from which a block is mapped separately, so that each use faults its pages in again.
    ///
    /// A fixed `keptBytes` would leave it at 128 KiB. It is above the batches of a backup and the parts for S3.
    private static let mappedBytes: Int32 = 16 << 20
    private static let trimSeconds: UInt32 = 30

    /// Applies to this process until it ends, and not to the programs that it starts.
    ///
    /// Not for a gateway, whose data path would wait for the pages of each large answer.
    static func returnFreeMemory() {
        mallopt(M_MMAP_THRESHOLD, mappedBytes)
        mallopt(M_TRIM_THRESHOLD, keptBytes)
        // `free` never returns the pages between blocks in use.
        DetachedThread.start {
            while true {
                sleep(trimSeconds)
                malloc_trim(0)
            }
        }
    }
}
