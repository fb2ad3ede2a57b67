/// Where a user chooses between the bucket in the path of URLs and the bucket in the host name.
package enum StyleSetting: Sendable {
    case field
    case option

    /// The remedy if a server refuses the bucket in the path.
    var remedy: String {
        let step: String = self == .field ? "set s3.pathStyle: false in the storage" : "add the option --s3-host-style"
        return "this server needs the bucket in the host name, so \(step)"
    }

    /// A controller's message about a record, for the user of a command that has made its storage from options.
    package static func namingOption(in message: String) -> String {
        message.replacing(field.remedy, with: option.remedy)
    }
}
