/// Why an HTTP request is not served.
package struct WebRefusal: Error, Equatable {
    /// The HTTP status.
    package let status: Int
    /// The cause, for the client.
    package let message: String

    /// Creates a refusal.
    package init(_ status: Int, _ message: String) { (self.status, self.message) = (status, message) }
}
