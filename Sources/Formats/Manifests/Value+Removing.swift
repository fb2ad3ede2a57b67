package import Model

extension Value {
    /// Returns this document without the fields at these paths; a single pass, because there may be very many.
    package func removing(_ paths: [ArraySlice<FieldPath.Step>]) -> Value {
        let below = Dictionary(grouping: paths.filter { !$0.isEmpty }) { $0[$0.startIndex] }
        guard !below.isEmpty else { return self }
        switch self {
        case .object(let members):
            var kept = Members()
            for (key, value) in members {
                let paths = below[.member(key)] ?? []
                if !paths.contains(where: { $0.count == 1 }) {
                    kept.append(key, value.removing(paths.map { $0.dropFirst() }))
                }
            }
            return .object(kept)
        case .array(let elements):
            return .array(
                elements.enumerated().map { index, element in
                    element.removing((below[.element(index)] ?? []).map { $0.dropFirst() })
                })
        default: return self
        }
    }
}
