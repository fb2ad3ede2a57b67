import Model

/// `lodestone token list`: shows the tokens of the controller's users.
struct TokenListCommand: Command {
    var list: ListOptions = ListOptions()

    static let name = "token list"
    static let summary = "List tokens with their user, expiry time and state"
    static let discussion = "The secret part of a token cannot be shown: the controller stores only its digest."
    static let options: [CommandOption<TokenListCommand>] =
        ListOptions.withoutNamespaces.map { $0.within(\.list) }
    static let examples = [CommandExample("lodestone token list", "List all tokens.")]
    static let exitCodes = [ExitCode.unreachable]

    func run(in session: Session) async throws -> ExitCode { try await list.show(AccessToken.kind, in: session) }
}
