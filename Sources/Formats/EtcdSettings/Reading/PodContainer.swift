package import Manifests

/// Reads how the kubelet starts a container of a Pod.
package enum PodContainer {
    /// The start of the container at an index; variables from other objects are unknown.
    ///
    /// - Throws: `YAMLError` if the manifest is not valid YAML or JSON.
    package static func start(at index: Int, in manifest: SettingsFile) throws(YAMLError) -> EtcdStart {
        let container: YAMLTree? = try YAMLTree.document(in: manifest.text)?["spec"]?["containers"]?.elements
            .dropFirst(index).first
        func text(_ tree: YAMLTree?) -> WrittenScalar? {
            tree.flatMap { WrittenScalar($0, in: manifest) }.flatMap { $0.meaning == .text ? $0 : nil }
        }
        var environment: [String: TracedText] = [:]
        for variable in container?["env"]?.elements ?? [] {
            guard let name = variable["name"]?.text else { continue }
            // A flag beside its variable would stop etcd, also if the value is unknown.
            environment[name] =
                text(variable["value"]).map { expanded($0.traced, with: environment) }
                ?? (EtcdFlags.name(ofVariable: name).flatMap(EtcdFlags.kind) == nil ? nil : TracedText())
        }
        let command: [WrittenScalar] = container?["command"]?.elements.compactMap(text) ?? []
        let items: [WrittenScalar] = command + (container?["args"]?.elements.compactMap(text) ?? [])
        var words: [TracedText] = items.map { expanded($0.traced, with: environment) }
        // Without a command, the image names the program.
        if command.isEmpty, words.first?.string.hasPrefix("-") ?? true { words.insert(TracedText("etcd"), at: 0) }
        let start: EtcdStart = EtcdStart(
            words: words, environment: environment, additions: items.last.map { [.item(after: $0)] } ?? [])
        return start.unwrapped ?? start
    }

    /// Replaces `$(NAME)` if the variable is known, and `$$` by `$`.
    private static func expanded(_ text: TracedText, with variables: [String: TracedText]) -> TracedText {
        var result: TracedText = TracedText(slot: text.slot)
        var rest: ArraySlice<TracedText.Letter> = text.letters[...]
        while let letter = rest.popFirst() {
            var ahead: ArraySlice<TracedText.Letter> = rest
            if letter.symbol == "$", let second = rest.take("$") {
                result.letters.append(letter.through(second, meaning: letter.byte))
            } else if letter.symbol == "$", ahead.take("(") != nil,
                let value = variables[TracedText(ahead.take { $0 != ")" }).string], let close = ahead.take(")")
            {
                result += value.referred(from: letter, to: close)
                rest = ahead
            } else {
                result.letters.append(letter)
            }
        }
        return result
    }
}
