import Archive
import Client
import Model
import Transport

/// The controller that made a backup, as its restore sees it.
struct FormerController {
    let backup: SelfBackupName
    let header: SelfBackupHeader
    /// The certificate of the API's authority.
    let authority: String
    let signals: ControllerSignals

    /// Proves that no controller of this fleet runs, and leaves the signal that stops one which returns.
    ///
    /// - Returns: the generation of the restored controller.
    func replace(isReadOnly: Bool, _ engine: HTTPEngine, _ console: Console) async throws -> Int64 {
        if await serves(engine) { throw Self.alive("at \(header.url)") }
        let generation: Int64 = max(backup.generation, try await signals.read()[.generation]?.max() ?? 0) + 1
        guard !isReadOnly else { return generation }
        let question: Int64 = .random(in: 1 ... .max)
        do {
            try await signals.send(.question, question)
        } catch let error as ArchiveError {
            throw CommandFailure(
                "the former controller cannot be asked whether it runs, because the storage takes no writes. If it "
                    + "can never return, add --read-only (\(error))")
        }
        let limit: Duration = header.checkInterval * 2 + .seconds(2)
        try console.note("waiting \(limit.goText) for an answer of the former controller")
        let end: ContinuousClock.Instant = .now + limit
        var isAnswered: Bool = false
        while !isAnswered, .now < end {
            try await Task.sleep(for: .seconds(1))
            isAnswered = try await signals.read()[.answer]?.contains(question) ?? false
        }
        await signals.withdraw(question: question)
        if isAnswered { throw Self.alive("through the storage") }
        guard try await signals.send(.generation, generation) else {
            throw CommandFailure("another restore of this controller has just ended; use that one")
        }
        return generation
    }

    /// Whether a server with a certificate of the same authority answers; it may have lost its way to the storage.
    private func serves(_ engine: HTTPEngine) async -> Bool {
        guard let endpoint = try? Endpoint(url: header.url, tls: TLSOptions(certificateAuthority: authority)) else {
            return false
        }
        let request: HTTPClientRequest = HTTPClientRequest(path: "/livez", timeout: .seconds(3))
        return (try? await HTTPClient(engine: engine, endpoint: endpoint).send(request)) != nil
    }

    private static func alive(_ place: String) -> CommandFailure {
        CommandFailure(
            "a controller of this fleet still runs: it answers \(place). Nothing was restored. Stop it first, or check "
                + "the backup with --dry-run")
    }
}
