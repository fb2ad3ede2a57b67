import Model
import Transport

/// The lock that protects an object from deletion, read from the object's header fields.
struct ObjectLock: Equatable, CustomStringConvertible {
    /// The end of the lock; nil if only a legal hold protects the object.
    let until: Timestamp?
    /// Whether a legal hold protects the object.
    ///
    /// It ends only when a user removes it.
    let isHeld: Bool

    /// Reads the lock; nil if there is none, or if the server does not show it to this user.
    init?(_ head: HTTPClientHead) {
        until = head.header("x-amz-object-lock-retain-until-date").flatMap { Timestamp($0) }
        isHeld = head.header("x-amz-object-lock-legal-hold")?.uppercased() == "ON"
        guard until != nil || isHeld else { return nil }
    }

    /// Whether the object is protected at a moment.
    func holds(at now: Timestamp) -> Bool {
        isHeld || until.map { now < $0 } ?? false
    }

    /// The end as it is known at a moment; nil if it has passed.
    ///
    /// A legal hold counts for one more day.
    func end(at now: Timestamp) -> Timestamp? {
        guard holds(at: now) else { return nil }
        return isHeld ? max(until ?? now, now + .seconds(86_400)) : until
    }

    /// The protection, as a clause.
    var description: String {
        let date = until.map { " until \($0)" } ?? ""
        return isHeld
            ? "a legal hold protects it\(until.map { ", and object lock protects it until \($0)" } ?? "")"
            : "object lock protects it\(date)"
    }
}
