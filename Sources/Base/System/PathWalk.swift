import CPlatform
import Glibc
// Some builds find the members of `stat` only here.
import SwiftOverlayShims

/// Resolves a path name by name, and stops at a symbolic link that another user than root controls.
///
/// Each directory stays open while the next name is looked up in it, so no user can exchange it after its check.
struct PathWalk {
    /// A name in an open directory; the name need not exist.
    struct Place {
        let directory: Directory
        let name: String
        /// Whether it is a link of `/proc`, which only the kernel can follow.
        var isKernelLink: Bool = false

        var path: String { directory.prefix + name }
        var noFollow: Int32 { isKernelLink ? 0 : O_NOFOLLOW }
    }

    /// A directory that is open as long as this object lives.
    final class Directory {
        let descriptor: Int32
        /// Its path without links and with a final slash; empty for the working directory.
        let prefix: String

        init(_ descriptor: Int32, prefix: String) {
            self.descriptor = descriptor
            self.prefix = prefix
        }

        deinit { if descriptor >= 0 { close(descriptor) } }
    }

    /// Why a walk has ended early.
    struct Stop: Error {
        let code: Int32
        var link: ForeignLink?
    }

    /// `O_PATH`, which Swift's Glibc lacks.
    static let pathOnly: Int32 = 0o10_000_000

    private let isForReading: Bool
    /// Linux has the same limit.
    private var linksLeft: Int = 40

    /// Finds the place of a path; with `followsLast`, that to which its last name leads.
    static func place(of path: String, followsLast: Bool, isForReading: Bool) throws(Stop) -> Place {
        var walk: PathWalk = PathWalk(isForReading: isForReading)
        if let place = placeWithoutLinks(path) { return followsLast ? try walk.follow(place) : place }
        return try walk.resolve(path, from: Directory(AT_FDCWD, prefix: ""), followsLast: followsLast)
    }

    /// Finds the place of an absolute path with one call; nil if a directory is a link, or after any other failure.
    private static func placeWithoutLinks(_ path: String) -> Place? {
        let slash: UInt8 = UInt8(ascii: "/")
        guard path.utf8.first == slash, path.utf8.last != slash, let last = path.utf8.lastIndex(of: slash) else {
            return nil
        }
        let prefix: String = String(decoding: path.utf8[...last], as: UTF8.self)
        let descriptor: Int32 = lodestone_open_without_links(AT_FDCWD, prefix, pathOnly | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        let name: String = String(decoding: path.utf8[last...].dropFirst(), as: UTF8.self)
        return Place(directory: Directory(descriptor, prefix: prefix), name: name)
    }

    private init(isForReading: Bool) { self.isForReading = isForReading }

    private mutating func resolve(_ path: String, from start: Directory, followsLast: Bool) throws(Stop) -> Place {
        guard !path.isEmpty else { throw Stop(code: ENOENT) }
        let slash: UInt8 = UInt8(ascii: "/")
        // The kernel splits bytes; as characters, a slash and a following accent would be one.
        let names: [String] = path.utf8.split(separator: slash).map { String(decoding: $0, as: UTF8.self) }
        var directory: Directory = path.utf8.first == slash ? try Self.root() : start
        for name in names.dropLast() {
            let place: Place = Place(directory: directory, name: name)
            do throws(Stop) {
                directory = try Self.enter(place)
            } catch {
                guard error.code == ENOTDIR || error.code == ELOOP else { throw error }
                directory = try Self.enter(try follow(place))
            }
        }
        let last: Place = Place(directory: directory, name: names.last ?? ".")
        return followsLast ? try follow(last) : last
    }

    private static func root() throws(Stop) -> Directory {
        let descriptor: Int32 = open("/", pathOnly | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw Stop(code: errno) }
        return Directory(descriptor, prefix: "/")
    }

    private static func enter(_ place: Place) throws(Stop) -> Directory {
        let flags: Int32 = pathOnly | O_DIRECTORY | O_CLOEXEC | place.noFollow
        let descriptor: Int32 = openat(place.directory.descriptor, place.name, flags)
        guard descriptor >= 0 else { throw Stop(code: errno) }
        return Directory(descriptor, prefix: place.path + "/")
    }

    /// The place to which a name leads; that of the name itself if it is no link.
    private mutating func follow(_ place: Place) throws(Stop) -> Place {
        guard let seen = Self.status(of: place.name, in: place.directory), seen.st_mode & S_IFMT == S_IFLNK else {
            return place
        }
        // Owner and target must be those of one link.
        let descriptor: Int32 = openat(place.directory.descriptor, place.name, Self.pathOnly | O_NOFOLLOW | O_CLOEXEC)
        guard descriptor >= 0 else { throw Stop(code: errno) }
        defer { close(descriptor) }
        var link: stat = stat()
        guard fstat(descriptor, &link) == 0, let folder = Self.status(of: ".", in: place.directory) else {
            throw Stop(code: errno)
        }
        guard link.st_mode & S_IFMT == S_IFLNK else { return place }
        if Self.isInProc(link) { return Place(directory: place.directory, name: place.name, isKernelLink: true) }
        guard link.st_uid == 0 else {
            throw Stop(code: ELOOP, link: ForeignLink(path: place.path, control: .owner(link.st_uid)))
        }
        guard linksLeft > 0 else { throw Stop(code: ELOOP) }
        linksLeft -= 1
        let target: Place = try resolve(try Self.target(of: descriptor), from: place.directory, followsLast: true)
        guard !isForReading, let control = Self.control(of: folder, leadingTo: target) else { return target }
        throw Stop(code: ELOOP, link: ForeignLink(path: place.path, control: control))
    }

    /// The user who can rename a link of root, and so direct a write to its target; nil if no user gains by that.
    private static func control(of folder: stat, leadingTo target: Place) -> ForeignLink.Control? {
        let hasOtherWriters: Bool =
            folder.st_mode & S_IWOTH != 0 || folder.st_mode & S_IWGRP != 0 && folder.st_gid != 0
        if folder.st_uid == 0 { return hasOtherWriters && folder.st_mode & S_ISVTX == 0 ? .writers : nil }
        let found: stat? = status(of: target.name, in: target.directory) ?? status(of: ".", in: target.directory)
        return found?.st_uid == folder.st_uid ? nil : .directoryOwner(folder.st_uid)
    }

    private static func status(of name: String, in directory: Directory) -> stat? {
        var status: stat = stat()
        return fstatat(directory.descriptor, name, &status, AT_SYMLINK_NOFOLLOW) == 0 ? status : nil
    }

    private static func isInProc(_ link: stat) -> Bool {
        var own: stat = stat()
        return lstat("/proc/self", &own) == 0 && own.st_dev == link.st_dev
    }

    private static func target(of link: Int32) throws(Stop) -> String {
        var text: [CChar] = [CChar](repeating: 0, count: Int(PATH_MAX))
        let length: Int = readlinkat(link, "", &text, Int(PATH_MAX))
        guard length >= 0 else { throw Stop(code: errno) }
        return String(decoding: text[..<length].map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }
}
