enum HostDirectory {
    /// The directory of the system service.
    static let standard = "/var/lib/lodestone-host"

    /// The file with the name and the certificates of the machine.
    static func identity(in directory: String) -> String { "\(directory)/identity.json" }
}
