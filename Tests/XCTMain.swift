import Testing

/// The start of the test program.
///
/// Without this file, the package manager searches for XCTest cases in an index that is slow to build.
@main
struct TestProgram {
    static func main() async {
        await __swiftPMEntryPoint() as Never
    }
}
