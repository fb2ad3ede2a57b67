public import Crypto

/// The reason why the API's credentials could not be loaded or created.
public enum CredentialsError: Error, Sendable, Equatable, CustomStringConvertible {
    /// A file or directory cannot be read or written.
    case inaccessible(path: String, reason: String)
    /// A file has wrong content; it was not changed.
    case damaged(path: String, reason: String)
    /// A certificate file of the administrator has wrong content.
    case unusable(path: String, reason: String)
    /// A certificate could not be created.
    case certificate(CryptoError)

    /// The file and its problem, without a remedy; for files that an administrator maintains.
    var fact: String {
        switch self {
        case .inaccessible(let path, let reason), .damaged(let path, let reason), .unusable(let path, let reason):
            "\(path): \(reason)"
        case .certificate(let error): "\(error)"
        }
    }

    /// A sentence with the file, the problem and the remedy.
    public var description: String {
        switch self {
        case .inaccessible(let path, let reason):
            "cannot use \(path): \(reason); check the path and its permissions"
        case .damaged(let path, let reason):
            "\(path) has wrong content: \(reason); restore a good copy, or remove the file and restart to get a "
                + "new one (clients then need the new kubeconfig)"
        case .unusable(let path, let reason):
            "cannot use \(path): \(reason)"
        case .certificate(let error):
            "cannot create the API's certificate: \(error)"
        }
    }
}
