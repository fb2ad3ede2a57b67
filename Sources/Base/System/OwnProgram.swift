/// The program of this process, for starting it again and for recognising its other processes.
///
/// The portable archive brings its own C library. Its `bin/lodestone` (packaging/launcher.c) starts the loader of that
/// library, so the kernel names the loader as the executable, and the command line begins with the loader's options.
package struct OwnProgram: Sendable, Equatable {
    /// The program as this process was started.
    package static let current: OwnProgram = OwnProgram(
        executable: Files<SystemError>.target(ofLink: "/proc/self/exe") ?? "")

    private static let loader: String = "/lib/loader/lodestone"
    private static let loaderOptions: [String] = ["--inhibit-cache", "--library-path", "$ORIGIN", "--argv0"]

    /// The path of the file that the kernel runs.
    package let executable: String

    package init(executable: String) { self.executable = executable }

    /// The path that starts the installed program, which is a newer one after an upgrade.
    package var path: String { launcher ?? executable }

    /// A path that starts the program also while an upgrade replaces the executable.
    package var lastingPath: String { launcher ?? "/proc/self/exe" }

    /// The file that the kernel runs for a program that is started by a path.
    package func executable(startedBy program: String) -> String { program == path ? executable : program }

    /// The arguments in the command line of a process of Lodestone, however it was installed.
    package static func arguments(in commandLine: [String]) -> ArraySlice<String> {
        let rest: ArraySlice<String> = commandLine.dropFirst()
        // The name of the program and the path of its file follow the options.
        return rest.starts(with: loaderOptions) ? rest.dropFirst(loaderOptions.count + 2) : rest
    }

    private var launcher: String? {
        executable.hasSuffix(Self.loader) ? executable.dropLast(Self.loader.count) + "/bin/lodestone" : nil
    }
}
