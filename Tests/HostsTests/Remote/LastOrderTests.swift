import Model
import TestSupport
import Testing

@testable import Hosts

@Suite("The last order of a controller")
struct LastOrderTests {
    private let start = Timestamp(secondsSinceEpoch: 1_795_237_200)

    @Test("Members start without a controller for a week after the last order, also after a restart")
    func week() throws {
        let directory = try TemporaryDirectory("order")
        let root = try MemberDirectory(directory.file("members"))
        let order = LastOrder(below: root)
        #expect(order.objection(hasRecord: nil, at: start) == nil, "an earlier version has stored nothing")
        order.note(at: start)
        for order in [order, LastOrder(below: root)] {
            #expect(order.objection(hasRecord: nil, at: start + .seconds(6 * 86_400)) == nil)
            #expect(order.objection(hasRecord: nil, at: start + .seconds(8 * 86_400)) != nil)
            #expect(order.objection(hasRecord: true, at: start + .seconds(8 * 86_400)) == nil)
        }
    }

    @Test("The members of a removed machine never start by themselves, until a controller gives orders again")
    func removed() throws {
        let directory = try TemporaryDirectory("order")
        let root = try MemberDirectory(directory.file("members"))
        let order = LastOrder(below: root)
        order.note(at: start)
        #expect(order.objection(hasRecord: false, at: start)?.contains("was removed") == true)
        let restarted = LastOrder(below: root)
        #expect(restarted.objection(hasRecord: nil, at: start)?.contains("was removed") == true)
        restarted.note(at: start)
        #expect(restarted.objection(hasRecord: nil, at: start) == nil)
    }
}
