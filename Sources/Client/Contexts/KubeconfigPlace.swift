import Glibc
import System

/// A place for a kubeconfig: one file, or several files that are merged.
package struct KubeconfigPlace: Sendable, Equatable {
    /// How the place was found.
    ///
    /// This decides how far its content is trusted.
    enum Kind: Sendable, Equatable {
        /// The user named the file with an option or a variable.
        case named
        /// The file of the controller service. Only the controller writes it.
        case own
        /// A file in the working directory or above it, where other users may have written it.
        case nearby
        /// A kubeconfig of kubectl. Its servers may be Kubernetes clusters instead of Lodestone controllers.
        case shared
    }

    /// The files.
    ///
    /// For entries with the same name, the first file has priority.
    let files: [String]
    let kind: Kind

    /// The directory of the controller service, which only its own user and root can read.
    package static let serviceDirectory: String = "/var/lib/lodestone"
    private static let serviceFile = "\(serviceDirectory)/kubeconfig"

    /// Returns the command that starts the controller of a kubeconfig.
    ///
    /// On a machine with the service, "lodestone controller" would start a second controller without any records.
    static func start(of file: String) -> String {
        file == serviceFile ? "systemctl start lodestone" : "lodestone controller"
    }

    /// The places to search, in this order.
    ///
    /// A plugin of kubectl uses only the kubeconfigs of kubectl, so that both always use the same server.
    static func candidates(named file: String?, in session: Session) -> [KubeconfigPlace] {
        if let file { return [KubeconfigPlace(files: [file], kind: .named)] }
        let listed = session.environment["KUBECONFIG", default: ""].split(separator: ":").map(String.init)
        let ofKubectl = listed.isEmpty ? [] : [KubeconfigPlace(files: listed, kind: .shared)]
        let home = session.environment["HOME", default: ""]
        let ofHome = home.isEmpty ? [] : [KubeconfigPlace(files: ["\(home)/.kube/config"], kind: .shared)]
        // As in kubectl: the variable replaces the file in the home directory.
        if session.isPlugin { return ofKubectl.isEmpty ? ofHome : ofKubectl }
        return nearby(session.workingDirectory) + ofKubectl
            + [KubeconfigPlace(files: [serviceFile], kind: .own)]
            + (ofKubectl.isEmpty ? ofHome : [])
    }

    /// `.lodestone/kubeconfig` in the start directory and in each directory above it.
    private static func nearby(_ start: String) -> [KubeconfigPlace] {
        var places: [KubeconfigPlace] = []
        var directory = start
        while !directory.isEmpty {
            let file = "\(directory == "/" ? "" : directory)/.lodestone/kubeconfig"
            places.append(KubeconfigPlace(files: [file], kind: .nearby))
            if directory == "/" { break }
            let parent = directory[..<(directory.lastIndex(of: "/") ?? directory.startIndex)]
            directory = parent.isEmpty ? "/" : String(parent)
        }
        return places
    }

    /// The error if no place has a kubeconfig.
    static func nothing(in session: Session) -> APIError {
        guard !session.isPlugin else {
            return .unreachable(
                "no controller is configured: kubectl has no kubeconfig with a current context; choose one with "
                    + "--kubeconfig, KUBECONFIG or --context")
        }
        return .unreachable(
            nothing(
                isInstalled: File.isDirectory(serviceDirectory),
                isReadable: access(serviceDirectory, X_OK) == 0))
    }

    /// The message if no place has a kubeconfig.
    ///
    /// - Parameters:
    ///   - isInstalled: Whether this machine has the directory of the controller service.
    ///   - isReadable: Whether this user can read it.
    /// - Returns: The message with the next step.
    static func nothing(isInstalled: Bool, isReadable: Bool) -> String {
        let other = "with --kubeconfig or LODESTONE_KUBECONFIG"
        if isInstalled, !isReadable {
            return
                "only root can read \(serviceFile), the kubeconfig of the controller on this machine; run the command "
                + "as root, or give a kubeconfig of your own \(other)"
        }
        let command = start(of: isInstalled ? serviceFile : "")
        return
            "no controller is configured: there is no .lodestone/kubeconfig in this directory or above it, and no "
            + "\(serviceFile); start a controller with \"\(command)\", or give the kubeconfig of a running one \(other)"
            + ". If the machine of the controller was lost, see \"lodestone controller restore --help\""
    }
}
