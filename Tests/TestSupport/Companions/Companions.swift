import Glibc

/// The programs that `scripts/fetch-companions` downloads.
public enum Companions {
    public static let directory: String =
        "\(Project.root)/.build-companions"

    /// The downloaded versions of a program, the oldest first; the folder is named after both, such as `kubectl-1.37`.
    public static func versions(of program: String) -> [(version: String, path: String)] {
        let prefix = "\(program)-"
        return directoryEntries(directory).filter { $0.hasPrefix(prefix) }
            .map { (String($0.dropFirst(prefix.count)), "\(directory)/\($0)/\(program)") }
            .filter { access($0.path, X_OK) == 0 }
            .sorted { Self.numbers($0.version).lexicographicallyPrecedes(Self.numbers($1.version)) }
    }

    /// The paths of kubectl from 1.28 on, which has all commands of the tests; the oldest first.
    public static let kubectl: [String] = versions(of: "kubectl")
        .filter { !numbers($0.version).lexicographicallyPrecedes([1, 28]) }.map(\.path)

    /// The path of kube-apiserver; nil if it is not here.
    public static let apiServer: String? = ["\(directory)/kubernetes/kube-apiserver"].first { access($0, X_OK) == 0 }

    /// The path of kubeadm; nil if it is not here.
    public static let kubeadm: String? = ["\(directory)/kubernetes/kubeadm"].first { access($0, X_OK) == 0 }

    /// Whether rclone is installed; it comes from Debian, whose testing release does not always have it.
    public static let hasRclone: Bool = access("/usr/bin/rclone", X_OK) == 0

    private static func numbers(_ version: String) -> [Int] { version.split(separator: ".").compactMap { Int($0) } }
}
