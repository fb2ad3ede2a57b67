import Glibc

/// A clock that is ten minutes ahead, for single processes.
public enum WrongClock {
    /// The library of the package libfaketime; nil if it is not installed.
    private static let library: String? = directoryEntries("/usr/lib").filter { $0.hasSuffix("-linux-gnu") }
        .map { "/usr/lib/\($0)/faketime/libfaketimeMT.so.1" }.first { access($0, R_OK) == 0 }

    /// Whether processes can have such a clock here.
    public static let isPossible: Bool = library != nil

    /// The environment of such a process.
    public static let environment: [String: String] = [
        "LD_PRELOAD": library ?? "", "FAKETIME": "+600", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
        // Without it, the library changes the environment, and Swift no longer finds the arguments.
        "FAKETIME_SHARED": "none none",
    ]
}
