import Model

/// Reads texts of the Linux kernel about this machine.
enum KernelText {
    /// A mounted file system.
    struct Mount: Equatable {
        /// The type, such as `ext4` or `fuse.sshfs`.
        var type: String
        /// The major and minor number of its device, such as `254:0`.
        var number: String
        /// What is mounted, such as `/dev/vda`.
        var source: String
        /// The options of the mount and of the file system, without those that contain paths.
        var options: [String]
    }

    /// The file system that contains a path.
    ///
    /// - Parameters:
    ///   - path: An absolute path without symbolic links.
    ///   - mounts: The text of `/proc/self/mountinfo`.
    /// - Returns: The file system; nil if no mount point contains the path.
    static func mount(of path: String, in mounts: String) -> Mount? {
        var (longest, found): (Int, Mount?) = (0, nil)
        for line in mounts.split(separator: "\n") {
            // The fifth field is the mount point. Optional fields begin after the sixth and end with "-"; then the type
            // follows.
            let fields = line.split(separator: " ")
            guard let dash = fields.dropFirst(6).firstIndex(of: "-"), dash + 1 < fields.count else { continue }
            let point = unescaped(fields[4])
            let directory = point == "/" ? point : "\(point)/"
            // Of several file systems at one mount point, the last one covers the others.
            guard "\(path)/".hasPrefix(directory), directory.utf8.count >= longest else { continue }
            let rest = fields[(dash + 2)...]
            let options = ([fields[5]] + rest.dropFirst()).flatMap { $0.split(separator: ",") }
            longest = directory.utf8.count
            found = Mount(
                type: String(fields[dash + 1]), number: String(fields[2]), source: String(rest.first ?? ""),
                options: Set(options.filter { !$0.contains("/") && $0.count <= 40 }).sorted().prefix(32).map {
                    String($0)
                })
        }
        return found
    }

    /// The counters of the disk with a file system; nil if it has none, as a file system in memory.
    ///
    /// - Parameters:
    ///   - mount: The file system. btrfs has a number of its own, so the name of its source counts too.
    ///   - statistics: The text of `/proc/diskstats`, whose columns the kernel's `iostats.rst` describes.
    /// - Returns: The counters, without a time.
    static func diskLoad(of mount: Mount, in statistics: String) -> HostDiskLoad? {
        for line in statistics.split(separator: "\n") {
            let words = line.split(separator: " ")
            guard words.count >= 13, mount.number == "\(words[0]):\(words[1])" || mount.source == "/dev/\(words[2])"
            else { continue }
            let counts = words[3..<13].compactMap { Int64($0) }.filter { $0 < 1 << 52 }
            guard counts.count == 10 else { return nil }
            var load = HostDiskLoad()
            (load.device, load.bytes, load.operations) = (
                String(words[2]), (counts[2] + counts[6]) * 512, counts[0] + counts[4]
            )
            (load.busyMilliseconds, load.waitMilliseconds) = (counts[9], counts[3] + counts[7])
            return load
        }
        return nil
    }

    /// The selected word of a setting such as `always [madvise] never`; nil if none is selected.
    static func selected(in setting: String) -> String? {
        let words = setting.split(whereSeparator: \.isWhitespace)
        return words.first { $0.hasPrefix("[") && $0.hasSuffix("]") }.map { String($0.dropFirst().dropLast()) }
    }

    /// A path without the escapes of the kernel, which writes a space as `\040` and a backslash as `\134`.
    private static func unescaped(_ field: Substring) -> String {
        let parts = field.split(separator: "\\", omittingEmptySubsequences: false)
        return parts.dropFirst().reduce(String(parts[0])) { path, part in
            guard let code = UInt8(part.prefix(3), radix: 8) else { return "\(path)\\\(part)" }
            return "\(path)\(UnicodeScalar(code))\(part.dropFirst(3))"
        }
    }
}
