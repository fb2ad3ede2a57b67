/// The flags of an etcd, each with the place at which it is set.
package struct FlagSet: Sendable {
    var settings: [String: FlagSetting] = [:]
    /// The places for a flag that is not set yet, the best one first.
    var additions: [FlagAddition]

    /// The values by name, without dashes and without empty ones.
    ///
    /// Booleans are `true` or `false`, and numbers are decimal. A value that etcd rejects stays as it is written.
    package var values: [String: String] {
        var values: [String: String] = [:]
        for (name, setting) in settings where !setting.value.letters.isEmpty {
            values[name] = EtcdFlags.normalized(setting.value.string, of: name)
        }
        return values
    }

    /// The names of the flags that variables set.
    package var ofVariables: Set<String> {
        Set(settings.filter { if case .variable = $0.value.form { true } else { false } }.keys)
    }

    /// The file from which etcd takes all settings instead; nil if there is none.
    package var configurationFile: String? { values["config-file"] }
}
