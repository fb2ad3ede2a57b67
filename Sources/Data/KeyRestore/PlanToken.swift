package import Model

/// Names a plan, so that any controller can make it again when the user confirms it.
package struct PlanToken: Sendable, Equatable, CustomStringConvertible {
    /// The revision of the cluster at which the plan was made.
    package let revision: Int64
    package let digest: String
    /// The state from which the keys come; for an undo, `backup` is the ID of the restore.
    package let point: PastPoint

    package init(revision: Int64, digest: String, point: PastPoint) {
        (self.revision, self.digest, self.point) = (revision, digest, point)
    }

    /// Reads a token; nil if the text is none.
    package init?(_ text: String) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 5, let revision = Int64(parts[0]), revision > 0, let past = Int64(parts[2]), past > 0
        else { return nil }
        let point = PastPoint(
            revision: past, backup: parts[3].isEmpty ? nil : parts[3], incarnation: parts[4].isEmpty ? nil : parts[4])
        self.init(revision: revision, digest: parts[1], point: point)
    }

    /// The text for the API.
    package var description: String {
        "\(revision):\(digest):\(point.revision ?? 0):\(point.backup ?? ""):\(point.incarnation ?? "")"
    }
}
