import Glibc
import Testing

/// The start of the test program.
///
/// Without this file, the package manager searches for XCTest cases in an index that is slow to build.
@main
struct TestProgram {
    static func main() async {
        let status: CInt = await __swiftPMEntryPoint()
        // As in the executable: the exit handlers of OpenSSL would free what threads of HTTP engines still use.
        fflush(nil)
        _exit(status)
    }
}
