internal import CBuild

public enum Version {
    /// The version of this build; the package and the chart take theirs from here.
    public static let current = "2.0.0"
    /// Whether this is the build of `make quickstart`, in which only the path of a backup is optimised.
    public static let isQuickBuild: Bool = lodestone_build_is_quick() != 0
    /// The commit of this build, with `-dirty` if files were changed after it; `unknown` if the build did not get
    /// `LODESTONE_COMMIT`.
    public static let commit = String(cString: lodestone_build_commit())
}
