/// What the independent client (`Tests/Rigs/Verifier/client.py`) has seen, and what of it etcd must never show.
struct ClientHistory {
    /// The revisions of acknowledged writes, by key.
    private(set) var writes: [String: Int64] = [:]
    /// The newest revision that a write or a read has returned.
    private(set) var revision: Int64 = 0
    /// The revision up to which the watch has delivered all changes.
    private(set) var watched: Int64 = 0
    /// How often the watch had to begin again because its revision was compacted.
    private(set) var compactions = -1
    private(set) var reads = 0
    private(set) var renewals = 0
    /// Whether the writer has stopped.
    private(set) var isIdle = false
    private(set) var violations: [String] = []

    init(_ output: String) {
        var events: [Int64: String] = [:]
        // The last line may be incomplete.
        for line in output.split(separator: "\n", omittingEmptySubsequences: false).dropLast() {
            let words = line.split(separator: " ").map { String($0) }
            let number = words.last.flatMap { Int64($0) } ?? 0
            switch words.first {
            case "write":
                if number <= revision { violations.append("a write got the revision \(number) after \(revision)") }
                (writes[words[1]], revision, isIdle) = (number, number, false)
            case "read":
                if number < revision { violations.append("a read got the revision \(number) after \(revision)") }
                (revision, reads) = (number, reads + 1)
            case "event":
                if number != watched + 1 { violations.append("the watch got the revision \(number) after \(watched)") }
                (events[number], watched) = (words[1], number)
            case "from": (watched, compactions) = (number - 1, compactions + 1)
            case "lease":
                if number <= 0 { violations.append("the lease is gone") }
                renewals += 1
            case "idle": isIdle = true
            default: violations.append("the client printed \"\(line)\"")
            }
        }
        for (key, revision) in writes where events[revision, default: key] != key {
            violations.append("the watch got another key than \(key) for the revision \(revision)")
        }
    }
}
