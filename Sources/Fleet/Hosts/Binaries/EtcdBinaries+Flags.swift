extension EtcdBinaries {
    /// Asks an etcd binary whether it accepts flags, without starting a member.
    ///
    /// With `--version`, etcd reads all flags, prints its version and ends.
    ///
    /// - Parameters:
    ///   - flags: The flags by name, without dashes.
    ///   - version: The version of the binary.
    /// - Returns: The objection of etcd, such as `flag provided but not defined: -enable-v2`; nil if it accepts them.
    /// - Throws: `binaryMissing` if the version is not installed, or the error of its start.
    public func objection(to flags: [String: String], by version: String) throws(NodeError) -> String? {
        guard !flags.isEmpty else { return nil }
        let arguments = flags.sorted { $0.key < $1.key }.map { "--\($0.key)=\($0.value)" } + ["--version"]
        let result = try Spawn.run(try find(version).path, arguments, timeout: .seconds(10))
        guard result.status != .code(0) else { return nil }
        return result.output.split(whereSeparator: \.isNewline).first.map { String($0) } ?? "\(result.status)"
    }
}
