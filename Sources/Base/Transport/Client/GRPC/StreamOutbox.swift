import Synchronization

/// The messages of a stream that were not sent yet.
final class StreamOutbox: Sendable {
    private struct State {
        var frames: [PinnedBody] = []
        var offset = 0
        var isFinished = false
        var isIdle = false
        var isDiscarded = false
    }

    private let state = Mutex(State())

    /// Adds a frame.
    ///
    /// Returns true if the engine must be informed, because it had nothing to send.
    func append(_ frame: PinnedBody) -> Bool {
        state.withLock { state in
            if !state.isDiscarded && !state.isFinished {
                state.frames.append(frame)
            }
            return wake(&state)
        }
    }

    /// Marks the end of the messages.
    ///
    /// Returns true if the engine must be informed.
    func finish() -> Bool {
        state.withLock { state in
            state.isFinished = true
            return wake(&state)
        }
    }

    /// Deletes all frames, because nothing can be sent any more.
    func discard() {
        state.withLock { state in
            state.isDiscarded = true
            state.frames = []
        }
    }

    /// Copies bytes to the buffer of the connection.
    func take(into buffer: UnsafeMutableRawBufferPointer) -> BodySupply {
        state.withLock { state in
            var filled = 0
            while let frame = state.frames.first, filled < buffer.count {
                let count = min(frame.byteCount - state.offset, buffer.count - filled)
                let source = UnsafeRawBufferPointer(start: frame.base + state.offset, count: count)
                UnsafeMutableRawBufferPointer(rebasing: buffer[filled...]).copyMemory(from: source)
                filled += count
                state.offset += count
                if state.offset == frame.byteCount {
                    state.frames.removeFirst()
                    state.offset = 0
                }
            }
            if filled > 0 {
                return .bytes(filled)
            }
            if state.isFinished {
                return .end
            }
            state.isIdle = true
            return .later
        }
    }

    private func wake(_ state: inout State) -> Bool {
        defer { state.isIdle = false }
        return state.isIdle
    }
}
