/// Changes flags in the files that set them, and no other byte of these files.
///
/// Each possible edit is read back. The first one counts with which etcd gets the new value, and all other flags as before.
package enum FlagEdit {
    /// A flag that cannot be set.
    package struct Refusal: Error, Equatable {
        package enum Cause: Sendable {
            /// The value has a character that a shell would execute, or one that is not printable.
            case value
            /// No edit gives the flag this value and keeps the others.
            case layout
        }

        package let flag: String
        package let cause: Cause
    }

    /// The new contents of the files that change, by path.
    ///
    /// - Parameters:
    ///   - wanted: The values by flag; an empty one turns a flag off.
    ///   - present: The flags before the edit.
    ///   - read: Reads the flags with these contents in place of the files; nil if that fails.
    /// - Returns: No file if the flags have these values.
    /// - Throws: `Refusal` for the first flag that cannot be set.
    package static func contents(
        setting wanted: [String: String], in present: FlagSet, read: ([String: [UInt8]]) -> FlagSet?
    ) throws(Refusal) -> [String: [UInt8]] {
        var contents: [String: [UInt8]] = [:]
        var flags: FlagSet = present
        for (name, value) in wanted.sorted(by: { $0.key < $1.key }) {
            let former: [String: String] = flags.values
            var expected: [String: String] = former
            expected[name] = value.isEmpty ? nil : EtcdFlags.normalized(value, of: name)
            let isOff: Bool = former[name] == nil && value == "false" && isOffByDefault(name)
            guard expected != former, !isOff else { continue }
            guard value.unicodeScalars.allSatisfy(isHarmless) else { throw Refusal(flag: name, cause: .value) }
            var isSet: Bool = false
            for edit in edits(setting: name, to: value, in: flags) where !isSet {
                guard let tried = Splice.apply(edit)?.merging(contents, uniquingKeysWith: { new, _ in new }),
                    let found = read(tried), found.values == expected
                else { continue }
                contents = tried
                flags = found
                isSet = true
            }
            guard isSet else { throw Refusal(flag: name, cause: .layout) }
        }
        return contents
    }

    private static func edits(setting name: String, to value: String, in flags: FlagSet) -> [[Splice]] {
        guard let setting = flags.settings[name] else {
            return flags.additions.flatMap { $0.edits(setting: name, to: value) }
        }
        // etcd does not start with a flag beside its variable, so only a variable overrides one.
        let overriding: [FlagAddition] = flags.additions.filter {
            if case .variable = $0.form { setting.isPackagedVariable } else { false }
        }
        return overriding.flatMap { $0.edits(setting: name, to: value) } + setting.edits(setting: name, to: value)
    }

    private static func isOffByDefault(_ name: String) -> Bool {
        ["force-new-cluster", "unsafe-no-fsync"].contains(name)
    }

    /// The names of other members come from the cluster, and must not become commands of a script.
    private static func isHarmless(_ character: Unicode.Scalar) -> Bool {
        ![.control, .lineSeparator, .paragraphSeparator].contains(character.properties.generalCategory)
            && !"$`\\".unicodeScalars.contains(character)
    }
}
