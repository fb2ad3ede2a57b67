import Model

extension Resource {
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
                self = try Self(document: added.reduce(document) { $0.removing($1.path.steps[...]) })
            }
        } catch {
            throw APIError.unintelligible(
                "cannot read a record of the controller; compare both versions with \"lodestone version\" (\(error))")
        }
    }
}

extension Value {
    /// This document without the member at a path.
    fileprivate func removing(_ steps: ArraySlice<FieldPath.Step>) -> Value {
        var result = self
        switch (steps.first, self) {
        case (.member(let key)?, .object):
            result[key] = steps.count == 1 ? Value?.none : self[key]?.removing(steps.dropFirst())
        case (.element(let index)?, .array(var elements)) where elements.indices.contains(index):
            elements[index] = elements[index].removing(steps.dropFirst())
            result = .array(elements)
        default: break
        }
        return result
    }
}
