package import Model

/// The first line of a backup of the controller: all that a restore needs besides the records.
package struct SelfBackupHeader: Structure {
    /// The newest format that this version reads, and the one that it writes.
    static let format: Int = 1

    var formatVersion: Int = SelfBackupHeader.format
    package var writer: String = ""
    package var url: String = ""
    package var arguments: [String] = []
    package var isShared: Bool = false
    package var checkInterval: Duration = .zero
    package var bellInterval: Duration?
    package var recordKeys: String = ""
    package var authority: String = ""
    package var adminToken: String = ""
    package var place: SelfBackupPlace?

    package init() {}

    package static let fields: [Field<SelfBackupHeader>] = [
        Field("formatVersion", \.formatVersion, "The version of the format.", required: true),
        Field("writer", \.writer, "The program that wrote the backup."),
        Field("url", \.url, "The URL of the controller's API."),
        Field("arguments", \.arguments, "The options of the controller."),
        Field("shared", \.isShared, "Whether the records were in etcd."),
        Field("checkInterval", \.checkInterval, "How often the controller lists the signals.", required: true),
        Field("bellInterval", \.bellInterval, "How often it asks for the bell, at which it lists them at once."),
        Field("recordKeys", \.recordKeys, "The file with the keys that encrypt Secrets.", required: true),
        Field("authority", \.authority, "The certificate and the key of the API's authority.", required: true),
        Field("adminToken", \.adminToken, "The token of the administrator.", required: true),
        Field("place", \.place, "The place of these backups, if an import has chosen it and no option."),
    ]

    /// Reads the line; an error shows nothing of its content.
    init(line: [UInt8], subject: String) throws(ArchiveError) {
        let document: Value = (try? Value(json: line)) ?? .null
        if let format = document["formatVersion"]?.integer, format > Self.format {
            throw ArchiveError(
                .unsupportedForm, subject, "it has format \(format), and this version reads up to \(Self.format)",
                remedy: "use \(document["writer"]?.string ?? "a newer lodestone")")
        }
        var decoding: Decoding = .ignoringUnknownFields
        guard let header = Self.decode(document, &decoding) else {
            throw ArchiveError(.contradiction, subject, "it is not a backup of a controller")
        }
        self = header
    }
}
