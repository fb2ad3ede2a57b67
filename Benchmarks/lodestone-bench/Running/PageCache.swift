import Glibc
import TestSupport

/// Brings the database of a running member into the page cache, or out of it.
struct PageCache {
    private typealias OpenProcess = @convention(c) (Int32, UInt32) -> Int32
    private typealias Advise = @convention(c) (Int32, UnsafePointer<iovec>, Int, Int32, UInt32) -> Int

    /// `MADV_PAGEOUT`; pages that a process has mapped leave the cache in no other way.
    private static let pageOut: Int32 = 21

    let member: RealEtcd.Member

    var path: String { "\(member.dataDirectory)/member/snap/db" }

    /// Only root may page out the memory of another process.
    static var canEvict: Bool { geteuid() == 0 }

    func fill() async throws {
        _ = try await MeasuredCommand(command: ["/bin/cat", path]).run(in: member.dataDirectory)
    }

    func evict() throws {
        guard let pid = member.pid else { return }
        guard let opening = dlsym(nil, "pidfd_open"), let advising = dlsym(nil, "process_madvise") else {
            throw BenchError("this C library cannot page out the memory of a member")
        }
        let (process, file) = (unsafeBitCast(opening, to: OpenProcess.self)(pid, 0), open(path, O_RDONLY))
        defer { for descriptor in [process, file] { close(descriptor) } }
        fdatasync(file)
        let size = Int(lseek(file, 0, SEEK_END))
        for line in (readTextFile("/proc/\(pid)/maps") ?? "").split(separator: "\n") where line.hasSuffix(path) {
            let ends = line.prefix { $0 != " " }.split(separator: "-").compactMap { Int($0, radix: 16) }
            guard ends.count == 2 else { continue }
            // One call takes less than 2 GiB.
            for start in stride(from: ends[0], to: min(ends[1], ends[0] + size), by: 1 << 28) {
                var range = iovec(iov_base: .init(bitPattern: start), iov_len: min(1 << 28, ends[1] - start))
                guard unsafeBitCast(advising, to: Advise.self)(process, &range, 1, Self.pageOut, 0) >= 0 else {
                    throw BenchError("the memory of \(member.name) cannot be paged out (errno \(errno))")
                }
            }
        }
        posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED)
    }

    /// The share of the file that is in the cache.
    func share() throws -> Double {
        let file = open(path, O_RDONLY)
        defer { close(file) }
        let size = Int(lseek(file, 0, SEEK_END))
        guard size > 0, let map = mmap(nil, size, PROT_READ, MAP_SHARED, file, 0), map != MAP_FAILED else {
            throw BenchError("\(path) cannot be mapped")
        }
        defer { munmap(map, size) }
        var pages = [UInt8](repeating: 0, count: (size - 1) / Int(getpagesize()) + 1)
        guard mincore(map, size, &pages) == 0 else { throw BenchError("the cached pages of \(path) are not known") }
        return Double(pages.count { $0 & 1 == 1 }) / Double(pages.count)
    }
}
