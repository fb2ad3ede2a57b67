import Model
import Programs
import System

/// `lodestone ui`: opens the dashboard in a browser.
struct DashboardCommand: Command {
    var isOnlyPrinted = false
    var connection = ConnectionOptions()

    static let name = "ui"
    static let summary = "Open the dashboard of the controller in a browser"
    static let discussion = """
        The command prints the address of the dashboard and opens it, if this machine has a graphical desktop. The
        address contains a code that logs you in with your own rights. It works once, within a minute. The session ends
        after 12 hours, or when your token ends.

        Browsers warn about the certificate of a controller that has its own authority. To avoid the warning, import the
        file api/ca.crt of the controller's data directory into the browser.
        """
    static let options: [CommandOption<DashboardCommand>] =
        [CommandOption("print", \.isOnlyPrinted, "Print the address; open no browser")]
        + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone ui", "Open the dashboard."),
        CommandExample("lodestone ui --print", "Print an address for a browser on another machine."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let address = try await connection.connect(in: session).client.dashboardAddress()
        try session.console.print(address)
        session.result?.add(["url": .string(address)])
        let hasDesktop = ["DISPLAY", "WAYLAND_DISPLAY"].contains { session.environment[$0]?.isEmpty == false }
        // Other users can read the arguments of a process, so the browser gets the address from a private file. The
        // code in the file can be used only once.
        guard !isOnlyPrinted, hasDesktop, let directory = session.environment["XDG_RUNTIME_DIR"], !directory.isEmpty
        else { return .success }
        let page = "\(directory)/lodestone-ui.html"
        try Files.writePrivate(page, Self.redirection(to: address))
        let browser = Subprocess(
            "xdg-open", [page], environment: session.environment, directory: session.workingDirectory)
        var problem = "xdg-open failed"
        do throws(Subprocess.Failure) {
            if try await browser.run() == 0 { return .success }
        } catch {
            problem = "xdg-open \(error)"
        }
        try session.console.note("no browser was opened, because \(problem); open the address yourself")
        return .success
    }

    /// A page that leads to an address.
    private static func redirection(to address: String) -> [UInt8] {
        let escaped = address.flatMap { character in
            switch character {
            case "&": "&amp;"
            case "\"": "&quot;"
            case "<": "&lt;"
            default: String(character)
            }
        }
        return Array("<!doctype html><meta http-equiv=\"refresh\" content=\"0; url=\(String(escaped))\">\n".utf8)
    }
}
