import Glibc
import Manifests
import Model
import Pods
import System

/// A kubeconfig file.
///
/// It reads its content and the files it refers to. Every error names the kubeconfig.
struct KubeconfigFile: KubeconfigOrigin {
    /// The absolute path.
    let path: String
    /// The path in messages, as the user or the environment gave it.
    let shownAs: String

    /// An error message that begins with the file: "the kubeconfig FILE " and the reason.
    func failure(_ reason: String) -> CommandFailure {
        CommandFailure("the kubeconfig \(shownAs) \(reason)", code: .unreachable)
    }

    /// The content of the file; nil if it is empty.
    func read() throws -> Value? {
        do {
            let bytes = try Files.read(path, limit: 1 << 20)
            guard let root = try YAML.documents(bytes).first, root != .null else { return nil }
            guard root.members != nil else { throw failure("is not a kubeconfig: it has no fields") }
            return root
        } catch let error as FileError {
            throw failure("cannot be read: \(error.reason)")
        } catch let error as YAMLError {
            throw failure("cannot be read: \(error)")
        }
    }

    /// The absolute form of a path in the kubeconfig.
    ///
    /// Such paths are relative to the directory of the kubeconfig.
    func resolve(_ name: String) -> String {
        let directory = path[..<(path.lastIndex(of: "/") ?? path.startIndex)]
        return name.hasPrefix("/") ? name : "\(directory)/\(name)"
    }

    /// The text of a file that the kubeconfig refers to.
    func content(of name: String) throws(CommandFailure) -> String {
        do {
            return try Files.text(resolve(name))
        } catch {
            throw failure("refers to a file that cannot be read: \(error)")
        }
    }

    func text(of data: [UInt8]) -> String? { String(utf8File: data) }

    /// Whether only the current user and root can write the file.
    var isOurs: Bool {
        var status = stat()
        guard stat(path, &status) == 0 else { return false }
        return (status.st_uid == geteuid() || status.st_uid == 0) && status.st_mode & 0o022 == 0
    }
}
