import Archive
import Model
import Plans
import Transport

/// The controller that a restore replaces; `ControllerFence` has the rules.
struct FormerController {
    /// The restored backup, and the newest one if that is another.
    let backups: [(name: SelfBackupName, header: SelfBackupHeader)]
    /// The certificate of the API's authority.
    let authority: String
    let signals: ControllerSignals

    /// Proves that no controller of this fleet runs, and leaves the signal that stops one which returns.
    ///
    /// - Returns: the generation of the restored controller.
    func replace(isReadOnly: Bool, _ engine: HTTPEngine, willWait: (Duration) async throws -> Void) async throws
        -> Int64
    {
        for url in Set(backups.map(\.header.url)).sorted() where await serves(at: url, engine) {
            throw Self.alive("at \(url)")
        }
        let generation: Int64 = try await signals.fence().generation(afterBackups: backups.map(\.name.generation))
        guard !isReadOnly else { return generation }
        let question: Int64 = .random(in: 1 ... .max)
        do {
            try await signals.send(.question, question)
        } catch let error as ArchiveError {
            throw TerminalError(
                "the former controller cannot be asked whether it runs, because the storage takes no writes. If it "
                    + "can never return, add --read-only (\(error))")
        }
        let limit: Duration = ControllerFence.timeToAnswer(
            checkIntervals: backups.map { $0.header.bellInterval ?? $0.header.checkInterval })
        try await willWait(limit)
        let start: ContinuousClock.Instant = .now
        let hasBell: Bool = signals.hasBell || backups.contains { $0.header.bellInterval != nil }
        var hearing: ControllerFence.Hearing = .open
        while hearing == .open {
            // Another restore may remove the bell when it ends.
            if hasBell { try await signals.send(.bell, generation) }
            try await Task.sleep(for: .seconds(1))
            let age: Duration = start.duration(to: .now)
            hearing = try await signals.fence().hearing(of: question, age: age, limit: limit)
        }
        await signals.withdraw(question: question)
        if hearing == .answered {
            // If another restore has won, the controller before it still needs the bell.
            if hasBell, try await signals.fence().generation(afterBackups: []) <= generation {
                await signals.silence(bell: generation)
            }
            throw Self.alive("through the storage")
        }
        guard try await signals.send(.generation, generation) else {
            throw TerminalError("another restore of this controller has just ended; use that one")
        }
        return generation
    }

    /// Whether a server with a certificate of the same authority answers; it may have lost its way to the storage.
    private func serves(at url: String, _ engine: HTTPEngine) async -> Bool {
        guard let endpoint = try? Endpoint(url: url, tls: TLSOptions(certificateAuthority: authority)) else {
            return false
        }
        let request: HTTPClientRequest = HTTPClientRequest(path: "/livez", timeout: .seconds(3))
        return (try? await HTTPClient(engine: engine, endpoint: endpoint).send(request)) != nil
    }

    private static func alive(_ place: String) -> TerminalError {
        TerminalError(
            "a controller of this fleet still runs: it answers \(place). Nothing was restored. Stop it first, or check "
                + "the backup with --dry-run")
    }
}
