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
        let (former, later): ((String) -> Value?, (String) -> Value?) = (before.finder, after.finder)
        for key in before.keys where later(key) == nil { patch.append(key, .null) }
        for (key, value) in after {
            guard let present = former(key) else {
                patch.append(key, value)
                continue
            }
            if present != value { patch.append(key, mergePatch(from: present, to: value)) }
        }
        return .object(patch)
    }
}
