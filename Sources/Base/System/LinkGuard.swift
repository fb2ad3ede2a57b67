import CPlatform
import Glibc

/// The system calls on paths with which root follows no symbolic link that another user controls.
///
/// A link must belong to root. For a change, its directory must also be root's alone, unless the directory and the
/// target have the same owner. For other users than root, these are the plain calls.
///
/// Each call returns what its namesake returns. A refusal sets `errno` to `ELOOP`, and ``SystemError/text(_:at:)`` words it.
package enum LinkGuard {
    private static var applies: Bool { geteuid() == 0 }

    package static func open(_ path: String, _ flags: Int32, _ mode: UInt32 = 0o600) -> Int32 {
        guard applies else { return Glibc.open(path, flags, mode) }
        let isNew: Bool = flags & O_CREAT != 0 && flags & O_EXCL != 0
        let isForReading: Bool = flags & (O_WRONLY | O_RDWR | O_CREAT | O_TRUNC) == 0
        return at(path, followsLast: flags & O_NOFOLLOW == 0 && !isNew, isForReading: isForReading) {
            openat($0.directory.descriptor, $0.name, flags | $0.noFollow, mode)
        }
    }

    package static func mkdir(_ path: String, _ mode: UInt32) -> Int32 {
        applies ? at(path) { mkdirat($0.directory.descriptor, $0.name, mode) } : Glibc.mkdir(path, mode)
    }

    @discardableResult
    package static func unlink(_ path: String) -> Int32 {
        applies ? at(path) { unlinkat($0.directory.descriptor, $0.name, 0) } : Glibc.unlink(path)
    }

    package static func rmdir(_ path: String) -> Int32 {
        applies ? at(path) { unlinkat($0.directory.descriptor, $0.name, AT_REMOVEDIR) } : Glibc.rmdir(path)
    }

    package static func symlink(_ target: String, _ path: String) -> Int32 {
        applies ? at(path) { symlinkat(target, $0.directory.descriptor, $0.name) } : Glibc.symlink(target, path)
    }

    package static func rename(_ old: String, _ new: String) -> Int32 {
        guard applies else { return Glibc.rename(old, new) }
        return at(old) { from in
            at(new) { renameat(from.directory.descriptor, from.name, $0.directory.descriptor, $0.name) }
        }
    }

    /// Renames a file unless the new name exists; some file systems, such as NFS, fail with `EINVAL`.
    package static func rename(_ old: String, toFree new: String) -> Int32 {
        guard applies else { return lodestone_rename_to_free_name(AT_FDCWD, old, AT_FDCWD, new) }
        return at(old) { from in
            at(new) {
                lodestone_rename_to_free_name(from.directory.descriptor, from.name, $0.directory.descriptor, $0.name)
            }
        }
    }

    package static func link(_ old: String, _ new: String) -> Int32 {
        guard applies else { return Glibc.link(old, new) }
        return at(old) { from in
            at(new) { linkat(from.directory.descriptor, from.name, $0.directory.descriptor, $0.name, 0) }
        }
    }

    /// Changes the owner; without `followsLast`, that of a link itself.
    package static func chown(_ path: String, _ user: UInt32, _ group: UInt32, followsLast: Bool = true) -> Int32 {
        guard applies else { return followsLast ? Glibc.chown(path, user, group) : lchown(path, user, group) }
        return at(path, followsLast: followsLast) {
            fchownat($0.directory.descriptor, $0.name, user, group, AT_SYMLINK_NOFOLLOW)
        }
    }

    package static func chmod(_ path: String, _ mode: UInt32) -> Int32 {
        guard applies else { return Glibc.chmod(path, mode) }
        return at(path, followsLast: true) { place in
            let flags: Int32 = O_RDONLY | O_NONBLOCK | O_CLOEXEC | place.noFollow
            let descriptor: Int32 = openat(place.directory.descriptor, place.name, flags)
            guard descriptor >= 0 else { return -1 }
            defer { close(descriptor) }
            return fchmod(descriptor, mode)
        }
    }

    /// Refuses a path early that a later change would refuse; a path that does not exist passes.
    package static func require(_ path: String) throws(FileError) {
        if let refusal = refusal(at: path) { throw FileError(path, refusal) }
    }

    /// The path of the file to which a link leads; the path itself if it is no link, or leads nowhere.
    static func destination(of path: String) throws(FileError) -> String {
        guard applies else {
            let resolved: UnsafeMutablePointer<CChar>? = realpath(path, nil)
            defer { free(resolved) }
            return resolved.map { String(cString: $0) } ?? path
        }
        do throws(PathWalk.Stop) {
            let place: PathWalk.Place = try PathWalk.place(of: path, followsLast: true, isForReading: false)
            let found: String = place.isKernelLink ? File.target(ofLink: place.path) ?? path : place.path
            return File.exists(found) ? found : path
        } catch {
            if let link = error.link { throw FileError(path, link.description) }
            return path
        }
    }

    /// Why root does not change a path; nil if no link is the cause.
    static func refusal(at path: String) -> String? {
        guard applies else { return nil }
        do throws(PathWalk.Stop) {
            _ = try PathWalk.place(of: path, followsLast: true, isForReading: false)
            return nil
        } catch {
            return error.link?.description
        }
    }

    private static func at(
        _ path: String, followsLast: Bool = false, isForReading: Bool = false, _ call: (PathWalk.Place) -> Int32
    ) -> Int32 {
        var result: Int32 = -1
        var code: Int32 = 0
        do throws(PathWalk.Stop) {
            let place: PathWalk.Place = try PathWalk.place(
                of: path, followsLast: followsLast, isForReading: isForReading)
            withExtendedLifetime(place) {
                result = call(place)
                code = errno
            }
        } catch {
            code = error.code
        }
        errno = code
        return result
    }
}
