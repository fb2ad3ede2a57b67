import Glibc
import TestSupport

/// What the backups and the change log of one cluster have left in a directory, read without the controller.
struct StoredFigures {
    private(set) var objects: Int = 0
    private(set) var bytes: Int = 0
    private(set) var backups: Int = 0
    /// The seconds since a segment was written; nil without one.
    private(set) var lag: Double?

    init(in directory: String) { add(directory) }

    private mutating func add(_ directory: String) {
        for name in directoryEntries(directory) where !name.hasPrefix(".") {
            var file: stat = stat()
            guard lstat("\(directory)/\(name)", &file) == 0 else { continue }
            guard file.st_mode & S_IFMT == S_IFREG else {
                add("\(directory)/\(name)")
                continue
            }
            objects += 1
            bytes += file.st_size
            if name == "manifest.json" { backups += 1 }
            if name.split(separator: ".").dropFirst().contains("log") {
                lag = min(lag ?? .infinity, Self.age(of: file.st_mtim))
            }
        }
    }

    private static func age(of time: timespec) -> Double {
        var now: timespec = timespec()
        clock_gettime(CLOCK_REALTIME, &now)
        return Double(now.tv_sec - time.tv_sec) + Double(now.tv_nsec - time.tv_nsec) / 1e9
    }
}
