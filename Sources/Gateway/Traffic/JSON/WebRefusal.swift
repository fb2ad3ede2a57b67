/// Why an HTTP request is not served.
package struct WebRefusal: Error, Equatable {
    package let status: Int
    package let message: String

    package init(_ status: Int, _ message: String) { (self.status, self.message) = (status, message) }
}
