import Manifests
import Model

/// The difference of two values of a key as a unified diff of what `value` shows for them.
struct ValueDifference {
    /// The largest size of a diff in bytes.
    private static let limit: Int = 64 << 10

    /// The lines; empty if nothing that is shown differs.
    let text: String
    let isMasked: Bool

    /// Compares two values; nil stands for a key that does not exist.
    init(of key: [UInt8], from before: [UInt8]?, to after: [UInt8]?, isRevealed: Bool) {
        let (old, new) = (before.map { StoredValue($0, of: key) }, after.map { StoredValue($0, of: key) })
        isMasked = !isRevealed && [old, new].contains { $0?.isSecret ?? false }
        guard before != after else {
            text = ""
            return
        }
        let difference = LineDifference.unified(
            Self.lines(of: old, before, beside: new, "before", isRevealed),
            Self.lines(of: new, after, beside: old, "after", isRevealed))
        var (lines, size): ([String], Int) = ([], 0)
        for line in difference.lazy.map(\.text) {
            size += line.utf8.count + 1
            guard size <= Self.limit else {
                lines.append("@@ the difference is longer than 64 KiB; compare the values @@")
                break
            }
            lines.append(line)
        }
        text = lines.map { $0 + "\n" }.joined()
    }

    private static func lines(
        of value: StoredValue?, _ bytes: [UInt8]?, beside other: StoredValue?, _ side: String, _ isRevealed: Bool
    ) -> [String] {
        guard let value, let bytes else { return [] }
        let isMasked = value.isSecret && !isRevealed
        let suffix = other == nil ? "" : ", \(side)"
        let shown: String
        if var document = value.shownDocument(isRevealed: isRevealed) {
            // They repeat every change, and kubectl leaves them out too.
            if var metadata = document["metadata"], metadata["managedFields"] != nil {
                metadata["managedFields"] = nil
                document["metadata"] = metadata
            }
            // Equal masks would hide which value of a Secret was changed.
            if isMasked, var data = document["data"], let own = value.document?["data"]?.members {
                for (name, secret) in own where other?.document?["data"]?[name].map({ $0 != secret }) ?? false {
                    data[name] = .string("(masked\(suffix))")
                }
                document["data"] = data
            }
            shown = document.yaml
        } else if !isMasked, value.type == "text" {
            shown = String(decoding: bytes, as: UTF8.self)
        } else {
            shown = "(\(isMasked ? "masked" : value.type), size \(bytes.count)\(suffix))"
        }
        var lines = shown.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        if lines.count > 1, lines.last?.isEmpty ?? false { lines.removeLast() }
        return lines.map { String(decoding: $0, as: UTF8.self) }
    }
}
