import Model
import Transport

extension HTTPServerRequest {
    /// Refuses a request of a `lodestone` command that is too old.
    ///
    /// Agents and other controllers have the same user agent as the command, but send no `Accept` for JSON.
    ///
    /// - Throws: `.badRequest`, whose message all versions of the command show unchanged, and do not retry.
    func requireSupportedCommand() throws(APIStatus) {
        guard header("user-agent") == "lodestone", header("accept")?.hasPrefix("application/json") == true,
            let outdated = OutdatedProgram("this lodestone command", version: header(OutdatedProgram.versionHeader))
        else { return }
        throw APIStatus(.badRequest, outdated.description)
    }
}
