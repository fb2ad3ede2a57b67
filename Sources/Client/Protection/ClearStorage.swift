import Model

/// The refusal of a key on the command line.
enum ClearStorage {
    static let importRemedy: String = "name the place with --to, which creates a key, or add --encryption-secret"

    /// Runs a write; if the controller asks for a key, the error names the options instead of the field.
    static func naming<Result>(_ remedy: String, _ write: () async throws -> Result) async throws -> Result {
        do {
            return try await write()
        } catch APIError.refused(let status) where status.causes.count == 1 && status.causes.contains(where: lacksKey) {
            throw refusal(remedy)
        }
    }

    static func refusal(_ remedy: String) -> CommandFailure {
        CommandFailure(
            "everyone who can read the storage could read all data; nothing was changed\n\(remedy); to store the data in "
                + "clear, add --encrypt=false")
    }

    static func lacksKey(_ cause: APIRejection.Cause) -> Bool {
        ["spec.encryption", "spec.backup.encryption"].contains(cause.field)
    }
}
