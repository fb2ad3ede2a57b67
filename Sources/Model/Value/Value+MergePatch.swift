extension Value {
    /// The value below these members, one inside the other.
    func member(at names: [String]) -> Value? {
        var value: Value = self
        for name in names {
            guard let next = value[name] else { return .none }
            value = next
        }
        return value
    }

    /// The merge patch (RFC 7396) that turns `old` into `new`: changed members, and null for removed members.
    package static func mergePatch(from old: Value, to new: Value) -> Value {
        guard let before = old.members, let after = new.members else { return new }
        var patch = Value.Members()
        for key in before.keys where after[key] == nil { patch[key] = .null }
        for (key, value) in after {
            guard let present = before[key] else {
                patch[key] = value
                continue
            }
            if present != value { patch[key] = mergePatch(from: present, to: value) }
        }
        return .object(patch)
    }
}
