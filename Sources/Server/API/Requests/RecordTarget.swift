import Model

/// A part of a record with its own path.
enum Subresource: String {
    /// The status, which the controller reports; it is written separately from the spec.
    case status
    /// The number of members, in the common format of all scalable kinds.
    case scale

    func isOffered(by kind: Kind) -> Bool {
        switch self {
        case .status: kind.hasStatus
        case .scale: Scale.isOffered(by: kind)
        }
    }
}

extension RecordTarget {
    var documentType: (apiVersion: String, kind: String) {
        subresource == .scale ? (Scale.apiVersion, Scale.kind) : (kind.kind.apiVersion, kind.kind.name)
    }
}

/// The records that a path addresses.
struct RecordTarget {
    let kind: RegisteredKind
    /// The namespace; nil for all, and for kinds without one.
    let namespace: String?
    /// The name; nil for all.
    let name: String?
    /// The subresource; nil for the record itself.
    let subresource: Subresource?
}
