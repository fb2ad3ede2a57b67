import Manifests
import Model

extension Resource {
    /// The document that replaces an answer; it has the status of the answer, which the controller ignores.
    ///
    /// A controller of an earlier version would refuse the defaults of fields that it does not know.
    func document(replacing answer: Value) -> Value {
        var changed = document
        if Self.kind.hasStatus { changed["status"] = answer["status"] }
        return changed
    }

    /// Reads a record from an answer of the controller.
    ///
    /// Fields that a newer controller adds to the status are ignored. Those of the spec are not, because a command that
    /// writes the record would remove them.
    ///
    /// - Throws: `APIError.unintelligible` if this program does not know another part of the record.
    init(answer document: Value) throws {
        do throws(InvalidRecord) {
            do throws(InvalidRecord) {
                self = try Self(document: document)
            } catch {
                let added = error.problems.filter { $0.reason == .unknown && $0.path.steps.first == .member("status") }
                self = try Self(document: document.removing(added.map { $0.path.steps[...] }))
            }
        } catch {
            throw APIError.unintelligible(
                "cannot read a record of the controller; compare both versions with \"lodestone version\" (\(error))")
        }
    }
}
