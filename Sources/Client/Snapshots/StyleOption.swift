import Model

/// The option `--s3-host-style`, without which the endpoint decides.
struct StyleOption: Sendable {
    /// The value on the command line; nil if the option is not given.
    private(set) var choice: Bool?

    static let option: CommandOption<StyleOption> = CommandOption(
        "s3-host-style", \.isHostStyle,
        "Put the bucket name into the host name of URLs instead of their path; the default for Alibaba OSS and Tencent COS"
    )

    /// Whether the user has asked for the host style.
    var isHostStyle: Bool {
        get { choice ?? false }
        set { choice = newValue }
    }

    /// The same choice for another command.
    var arguments: [String] { choice.map { [$0 ? "--s3-host-style" : "--s3-host-style=false"] } ?? [] }

    func usesPathStyle(at endpoint: String) -> Bool { !(choice ?? S3StorageSpec.needsHostStyle(endpoint)) }
}
