import Glibc
import TestSupport
import Testing

@testable import EtcdStore

struct FormerTermTests {
    @Test("The term is in each backup of a controller")
    func place() throws {
        let (data, restored) = (try TemporaryDirectory("term"), try TemporaryDirectory("term"))
        #expect(FormerTerm(in: data.path).value == 0)
        try FormerTerm(in: data.path).store(7)
        // The manual saves and restores only this directory and the keys.
        #expect(rename(data.file("api"), restored.file("api")) == 0)
        #expect(FormerTerm(in: restored.path).value == 7)
    }
}
