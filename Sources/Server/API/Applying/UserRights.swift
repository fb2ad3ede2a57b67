import Model
import Store

/// The rights of the user who applies a set; they do not include what the set itself grants.
struct UserRights: Sendable {
    let access: AccessControl
    let requester: Requester

    func require(_ action: AccessAttributes) throws(APIStatus) { try access.require(action, of: requester) }

    func require(_ verb: AccessVerb, _ id: RecordID) throws(APIStatus) { try require(AccessAttributes(verb, id)) }

    func allow(_ action: AccessAttributes) -> Bool { access.refusal(of: action, to: requester) == nil }

    /// A record without the values that the user may not see.
    func shown(_ record: Record) -> Value {
        guard let mask = access.mask(of: record.id.kind, for: requester), mask.isMasked(record.id) else {
            return record.document
        }
        return mask.mask(record.document)
    }
}
