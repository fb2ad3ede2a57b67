import Glibc

/// The directory of a store, as the file system sees it.
enum StoreDirectory {
    /// Creates the directory of a file, with its missing parent directories.
    static func prepare(_ directory: String, for file: String) throws(StoreError) {
        var path = directory.hasPrefix("/") ? "" : "."
        for component in directory.split(separator: "/") {
            path += "/\(component)"
            guard mkdir(path, 0o700) != 0, errno != EEXIST else { continue }
            throw errno == ENOSPC
                ? .full(path: file)
                : .unavailable(
                    path: file, reason: "cannot create the directory \(path): \(String(cString: strerror(errno)))")
        }
    }

    /// Returns the size of a file in bytes; 0 if it does not exist.
    static func size(of path: String) -> Int64 {
        var status = stat()
        return stat(path, &status) == 0 ? Int64(status.st_size) : 0
    }
}
