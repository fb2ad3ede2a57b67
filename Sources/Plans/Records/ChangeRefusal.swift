/// Why a change is refused now, with its figures.
package struct ChangeRefusal: Error, Equatable, CustomStringConvertible {
    /// The reason in one word for programs.
    package var reason: String
    /// The reason with its figures.
    package var description: String

    package init(reason: String, description: String) { (self.reason, self.description) = (reason, description) }
}
