import Glibc
package import Model
import SwiftOverlayShims
package import System

/// Keeps a file or a directory that a restore replaces.
package enum FormerFile {
    /// What stands between the former name and the time.
    package static let mark: String = ".before-"

    /// Gives a file a name with the time, and returns it; nil if the file does not exist.
    package static func setAside(_ file: String, at now: Timestamp, isHidden: Bool = false, as shown: String? = nil)
        throws(FileError) -> String?
    {
        guard File.isTaken(file) else { return nil }
        let name: String = name(of: shown ?? (isHidden ? hidden(file) : file), at: now)
        let free: String = (1...).lazy.map { $0 == 1 ? name : "\(name)-\($0)" }.first { !File.isTaken($0) } ?? name
        try Files<FileError>.move(file, to: free)
        return free
    }

    package static func name(of file: String, at now: Timestamp) -> String {
        file + mark + now.wholeSeconds.description.filter(\.isNumber)
    }

    /// The path with a dot before its last name.
    package static func hidden(_ file: String) -> String {
        "\(NodeFiles.directory(of: file))/.\(file.split(separator: "/").last ?? "")"
    }
}
