import Testing

@testable import Transport

/// Tests the data structures of the engine without a server.
struct EngineStructureTests {
    private func transfer(_ lane: Lane = .unary, on pool: EndpointPool) -> Transfer {
        Transfer(
            TransferRequest(kind: .call, method: "GET", path: "/", headers: [], deadline: .now, lane: lane), on: pool)
    }

    private func pool() throws -> EndpointPool {
        EndpointPool(EndpointPool.Key(endpoint: try Endpoint(url: "http://127.0.0.1:1"), family: .grpc)) { _, _ in }
    }

    @Test("A lane runs as many calls as its width, and each end starts the next waiting call that is still needed")
    func lanes() throws {
        let pool = try pool()
        let running = (0..<8).map { _ in transfer(on: pool) }
        #expect(running.allSatisfy { pool.admit($0) })
        let waiting = (0..<200).map { _ in transfer(on: pool) }
        #expect(waiting.allSatisfy { !pool.admit($0) })
        #expect(pool.admit(transfer(.bulk, on: pool)))
        for index in waiting.indices where index % 3 == 0 {
            waiting[index].phase = .finished
        }
        var order: [ObjectIdentifier] = []
        while let next = pool.release(running[0]) {
            order.append(ObjectIdentifier(next))
        }
        #expect(order == waiting.indices.filter { $0 % 3 != 0 }.map { ObjectIdentifier(waiting[$0]) })
        #expect(pool.admit(transfer(on: pool)))
    }

    @Test("A queue is full above its limit, reports once that it has room again, and keeps the order")
    func streamQueue() async throws {
        let queue = StreamQueue<Int, GRPCError>(highWater: 100)
        for index in 0..<10 {
            #expect(!queue.isFull())
            queue.put(index, byteCount: 10)
        }
        #expect(queue.isFull())
        var roomReports: [Int] = []
        for index in 0..<10 {
            let element = try await queue.next { roomReports.append(index) }.get()
            #expect(element == index)
        }
        #expect(roomReports == [7])
        #expect(!queue.isFull())
        queue.put(11, byteCount: 1)
        queue.finish(.success(()))
        queue.put(12, byteCount: 1)
        #expect(try await queue.next {}.get() == 11)
        #expect(try await queue.next {}.get() == nil)
    }

    @Test("A waiting reader receives the end of a queue, and unread elements can be discarded")
    func endOfStreamQueue() async throws {
        let queue = StreamQueue<Int, GRPCError>()
        async let waiting = queue.next {}
        let error = GRPCVerdict(endpoint: "e", isIdempotent: false).cancelled
        queue.finish(.failure(error))
        #expect(await waiting == .failure(error))
        let other = StreamQueue<Int, GRPCError>()
        other.put(1, byteCount: 1)
        other.finish(.failure(error), discarding: true)
        #expect(await other.next {} == .failure(error))
    }

    @Test("Data fills buffers across frames, and wakes the engine only if the outbox was empty")
    func outbox() {
        let outbox = StreamOutbox()
        #expect(!outbox.append(PinnedBody([1, 2, 3])))
        #expect(!outbox.append(PinnedBody([4, 5])))
        var sent: [UInt8] = []
        var supplies: [BodySupply] = []
        func take() {
            withUnsafeTemporaryAllocation(byteCount: 2, alignment: 1) { buffer in
                let supply = outbox.take(into: buffer)
                supplies.append(supply)
                if case .bytes(let count) = supply {
                    sent += buffer[..<count]
                }
            }
        }
        for _ in 0..<4 { take() }
        #expect(sent == [1, 2, 3, 4, 5])
        #expect(supplies == [.bytes(2), .bytes(2), .bytes(1), .later])
        #expect(outbox.append(PinnedBody([6])))
        #expect(!outbox.append(PinnedBody([7])))
        take()
        #expect(!outbox.finish())
        take()
        #expect(sent.count == 7)
        #expect(supplies.last == .end)
    }
}
