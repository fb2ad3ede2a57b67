import Model
import System

/// The response to `/version`.
enum VersionDocument {
    /// The minor version of the Kubernetes API that this server follows.
    ///
    /// kubectl warns if it differs from its own by more than one, and some installations use it to choose the version
    /// of kubectl.
    private static let minor = "32"

    static func value(programVersion: String, commit: String) -> Value {
        [
            "major": "1", "minor": .string(minor), "gitVersion": .string("v1.\(minor).0+lodestone-\(programVersion)"),
            "gitCommit": .string(commit), "gitTreeState": commit.hasSuffix("-dirty") ? "dirty" : "clean",
            "buildDate": "1970-01-01T00:00:00Z", "goVersion": "none",
            "compiler": "swiftc", "platform": .string("linux/\(Architecture.own)"),
        ]
    }
}
