/// A program of Lodestone that is too old to work with this build.
///
/// Programs exchange their versions, and the newer one judges the older one. So a later version is never outdated.
public struct OutdatedProgram: Error, Sendable, Equatable, CustomStringConvertible {
    /// The oldest version of a command, controller, agent or gateway that works with this build.
    public static let oldestSupported: EtcdVersion = EtcdVersion(2, 0, 0)

    /// The HTTP header in which a program sends its version with each request or answer.
    public static let versionHeader: String = "Lodestone-Version"

    /// The program as a message names it, such as `the agent of host "node-1"`.
    public let program: String
    /// The version that the program reported; nil if it reported none, or one that is not valid.
    public let version: EtcdVersion?

    /// Judges the version that a program reported; nil if the program is new enough.
    public init?(_ program: String, version text: String?) {
        let version: EtcdVersion? = text.flatMap { EtcdVersion($0) }
        if let version, version >= Self.oldestSupported { return nil }
        self.program = program
        self.version = version
    }

    /// The refusal, which names the upgrade.
    public var description: String {
        let age: String =
            version.map { "has version \($0), which is too old" } ?? "is older than version \(Self.oldestSupported)"
        return "\(program) \(age); upgrade it to Lodestone \(Self.oldestSupported) or later"
    }
}
