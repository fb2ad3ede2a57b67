/// The keys of an S3 user.
///
/// The secret key never appears in a description, a debugger or a log line.
public struct S3Credentials: Sendable, Equatable, CustomStringConvertible, CustomDebugStringConvertible,
    CustomReflectable
{
    /// The ID of the key, which is not secret.
    public let accessKeyID: String
    /// The secret key that signs requests.
    package let secretAccessKey: String
    /// The token of temporary credentials, which every request contains; nil for permanent ones.
    package let sessionToken: String?

    /// Creates credentials; temporary ones have a session token.
    public init(accessKeyID: String, secretAccessKey: String, sessionToken: String? = nil) {
        self.sessionToken = sessionToken
        self.accessKeyID = accessKeyID
        self.secretAccessKey = secretAccessKey
    }

    /// A text without the keys.
    public var description: String { "S3 credentials" }
    public var debugDescription: String { description }
    /// A mirror without children, so that `dump` shows no key.
    public var customMirror: Mirror { Mirror(self, children: [Mirror.Child]()) }
}
