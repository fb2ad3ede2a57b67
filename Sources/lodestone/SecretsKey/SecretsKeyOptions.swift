import Client
import Store

/// The options that name the file with the keys that encrypt Secrets.
struct SecretsKeyOptions: Sendable {
    var dataDirectory = ".lodestone"
    var file: String?

    static let options: [CommandOption<SecretsKeyOptions>] = [
        CommandOption(
            "data-dir", \.dataDirectory, placeholder: "DIRECTORY", environment: "LODESTONE_DATA_DIR",
            "Data directory of the controller"),
        CommandOption(
            "file", \.file, placeholder: "FILE", "File with the keys; DATA-DIR/keys/records.key if not given"),
    ]

    func store(in session: Session) -> StoreOptions {
        let directory =
            dataDirectory.hasPrefix("/") ? dataDirectory : "\(session.workingDirectory)/\(dataDirectory)"
        var options = StoreOptions(directory: directory)
        options.keyFile = file.map { $0.hasPrefix("/") ? $0 : "\(session.workingDirectory)/\($0)" }
        return options
    }
}
