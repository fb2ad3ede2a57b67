import Manifests
import Model

extension Resource {
    /// Reads a record from an answer of the controller, without the fields that a newer controller has added.
    ///
    /// - Throws: `APIError.unintelligible` if a known field has a value that this program does not know.
    init(answer document: Value) throws { self = try Self.read(document) { _ in true }.record }

    /// Reads a record from which a command makes another one, which would lack the settings that are unknown here.
    ///
    /// - Throws: `APIError.unintelligible` also for an unknown field outside the status.
    init(copying document: Value) throws { self = try Self.read(document) { $0.first == .member("status") }.record }

    /// Reads a record without those unknown fields that may be ignored, and returns their paths too.
    static func read(
        _ document: Value, ignoring isIgnored: (ArraySlice<FieldPath.Step>) -> Bool
    ) throws -> (record: Self, ignored: [ArraySlice<FieldPath.Step>]) {
        do throws(InvalidRecord) {
            do throws(InvalidRecord) {
                return (try Self(document: document), [])
            } catch {
                let added = error.problems.filter { $0.reason == .unknown }.map { $0.path.steps[...] }.filter(isIgnored)
                return (try Self(document: document.removing(added)), added)
            }
        } catch {
            throw APIError.unintelligible(
                "cannot read a record of the controller; compare both versions with \"lodestone version\" (\(error))")
        }
    }
}
