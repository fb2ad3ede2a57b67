package import Model

/// The difference of two texts in the format of `diff -u`.
package enum LineDifference {
    package enum Line: Equatable {
        /// The line numbers of the following lines in both texts: `@@ -1,7 +1,8 @@`.
        case place(String)
        /// A line of both texts.
        case same(String)
        /// A line of only the old text.
        case removed(String)
        /// A line of only the new text.
        case added(String)

        package var text: String {
            switch self {
            case .place(let text): text
            case .same(let text): " \(text)"
            case .removed(let text): "-\(text)"
            case .added(let text): "+\(text)"
            }
        }
    }

    /// The changed lines of two documents as YAML; nil stands for no document.
    package static func unified(from old: Value?, to new: Value?) -> [Line] {
        func lines(_ document: Value?) -> [String] {
            guard let document else { return [] }
            var text: String = document.yaml
            return text.withUTF8 { bytes in
                bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).dropLast()
                    .map { String(decoding: UnsafeBufferPointer(rebasing: $0), as: UTF8.self) }
            }
        }
        return unified(lines(old), lines(new))
    }

    /// The changed lines with `context` unchanged lines around them; empty if the texts are equal.
    package static func unified(_ old: [String], _ new: [String], around context: Int = 3) -> [Line] {
        let lines = all(old, new)
        let changed = lines.indices.filter { if case .same = lines[$0] { false } else { true } }
        guard !changed.isEmpty else { return [] }
        var shown: [Range<Int>] = []
        for index in changed {
            let range = max(0, index - context)..<min(lines.count, index + context + 1)
            if let last = shown.last, last.upperBound >= range.lowerBound {
                shown[shown.count - 1] = last.lowerBound..<max(last.upperBound, range.upperBound)
            } else {
                shown.append(range)
            }
        }
        var result: [Line] = []
        var passed: (index: Int, old: Int, new: Int) = (0, 0, 0)
        for range in shown {
            // The lines between two blocks belong to both texts.
            let gap: Int = range.lowerBound - passed.index
            let added: Int = lines[range].count { if case .added = $0 { true } else { false } }
            let removed: Int = lines[range].count { if case .removed = $0 { true } else { false } }
            let old: Range<Int> = (passed.old + gap)..<(passed.old + gap + range.count - added)
            let new: Range<Int> = (passed.new + gap)..<(passed.new + gap + range.count - removed)
            result.append(.place("@@ -\(place(old)) +\(place(new)) @@"))
            result += lines[range]
            passed = (range.upperBound, old.upperBound, new.upperBound)
        }
        return result
    }

    private static func place(_ range: Range<Int>) -> String {
        "\(range.isEmpty ? range.lowerBound : range.lowerBound + 1),\(range.count)"
    }

    /// Every line of both texts.
    ///
    /// The cost of a longest common subsequence grows with the square of the changed lines. Long texts are therefore
    /// divided at lines that each of them has once.
    private static func all(_ old: [String], _ new: [String]) -> [Line] {
        var lines: [Line] = []
        var start: (old: Int, new: Int) = (0, 0)
        for anchor in old.count + new.count > 400 ? anchors(old, new) : [] {
            lines += part(old[start.old..<anchor.old], new[start.new..<anchor.new])
            lines.append(.same(old[anchor.old]))
            start = (anchor.old + 1, anchor.new + 1)
        }
        return lines + part(old[start.old...], new[start.new...])
    }

    /// The positions of lines that each text has once: as many as have the same order in both.
    private static func anchors(_ old: [String], _ new: [String]) -> [(old: Int, new: Int)] {
        func positions(_ lines: [String]) -> [String: Int] { Dictionary(zip(lines, 0...)) { _, _ in -1 } }
        let inOld: [String: Int] = positions(old)
        let inNew: [String: Int] = positions(new)
        // `ends[n]` ends the best rising sequence of n + 1 pairs, and `previous` links the pairs of a sequence.
        var pairs: [(old: Int, new: Int, previous: Int?)] = []
        var ends: [Int] = []
        for (index, line) in old.enumerated() {
            guard inOld[line] == index, let other = inNew[line], other >= 0 else { continue }
            var low: Int = 0
            var high: Int = ends.count
            while low < high {
                let middle: Int = (low + high) / 2
                if pairs[ends[middle]].new < other { low = middle + 1 } else { high = middle }
            }
            pairs.append((index, other, low > 0 ? ends[low - 1] : nil))
            if low == ends.count { ends.append(pairs.count - 1) } else { ends[low] = pairs.count - 1 }
        }
        guard let last = ends.last else { return [] }
        return sequence(first: last) { pairs[$0].previous }.reversed().map { (pairs[$0].old, pairs[$0].new) }
    }

    /// Every line of two parts, by their longest common subsequence; a very long change is replaced as a whole.
    private static func part(_ old: ArraySlice<String>, _ new: ArraySlice<String>) -> [Line] {
        let head: Int = zip(old, new).prefix { $0 == $1 }.count
        let tail: Int = zip(old.dropFirst(head).reversed(), new.dropFirst(head).reversed()).prefix { $0 == $1 }.count
        let before: [String] = Array(old.dropFirst(head).dropLast(tail))
        let after: [String] = Array(new.dropFirst(head).dropLast(tail))
        let isReplaced: Bool = before.count + after.count > 3000 || Set(before).isDisjoint(with: after)
        let middle: [Line] = isReplaced ? before.map(Line.removed) + after.map(Line.added) : merged(before, after)
        return old.prefix(head).map(Line.same) + middle + old.suffix(tail).map(Line.same)
    }

    private static func merged(_ old: [String], _ new: [String]) -> [Line] {
        let difference = new.difference(from: old)
        var removals: Set<Int> = []
        var insertions: Set<Int> = []
        for change in difference {
            switch change {
            case .remove(let offset, _, _): removals.insert(offset)
            case .insert(let offset, _, _): insertions.insert(offset)
            }
        }
        var lines: [Line] = []
        var (oldIndex, newIndex) = (0, 0)
        while oldIndex < old.count || newIndex < new.count {
            if oldIndex < old.count, removals.contains(oldIndex) {
                lines.append(.removed(old[oldIndex]))
                oldIndex += 1
            } else if newIndex < new.count, insertions.contains(newIndex) {
                lines.append(.added(new[newIndex]))
                newIndex += 1
            } else {
                lines.append(.same(old[oldIndex]))
                oldIndex += 1
                newIndex += 1
            }
        }
        return lines
    }
}
