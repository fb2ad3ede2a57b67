/// `lodestone completion`: prints the completion script of a shell.
struct CompletionCommand: Command {
    var shell = ""

    static let name = "completion"
    static let summary = "Print the completion script for bash, zsh or fish"
    static let hasResult: Bool = false
    static let discussion = """
        Commands, options, fixed values and kinds are completed without a controller. For names of records and
        namespaces the completion asks the controller while you type, for at most 2 seconds. Without an answer it offers
        no names.
        """
    static let operands: [Operand<CompletionCommand>] = [
        Operand("SHELL", \.shell, completing: .words(CompletionShell.choices), "bash, zsh or fish")
    ]
    static let options: [CommandOption<CompletionCommand>] = []
    static let examples = [
        CommandExample(
            "source <(lodestone completion bash)",
            "Enable completion in this bash session; add the line to ~/.bashrc for all sessions."),
        CommandExample(
            "lodestone completion zsh > ~/.zsh/_lodestone",
            "Install completion for zsh; the directory must be in $fpath."),
        CommandExample(
            "lodestone completion fish > ~/.config/fish/completions/lodestone.fish", "Install completion for fish."),
    ]

    func complaint() -> String? {
        CompletionShell(argument: shell) == nil
            ? "there is no completion for \"\(shell)\"; use bash, zsh or fish" : nil
    }

    func run(in session: Session) async throws -> ExitCode {
        guard let shell = CompletionShell(argument: shell) else { return .usage }
        try session.console.write(shell.script)
        return .success
    }
}
