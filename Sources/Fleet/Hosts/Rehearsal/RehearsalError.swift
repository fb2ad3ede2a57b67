/// Why a rehearsal could not be made; it says nothing about the new version.
package struct RehearsalError: Error, Equatable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}
