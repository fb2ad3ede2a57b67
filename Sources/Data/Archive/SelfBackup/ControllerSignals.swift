import Crypto
import Threads

/// What a controller and its successors say to each other through the storage of its backups.
///
/// The storage is the one place that both are known to reach. A signal is the name of an object, so one listing reads
/// all of them, and none has to be overwritten or deleted. Names are signed with a secret that only the controller and
/// its backups have: the right to write to the storage is not enough to stop a controller.
package struct ControllerSignals: Sendable {
    package enum Signal: String, Sendable {
        /// The controller of this generation runs the fleet. Each restore begins the next generation.
        case generation
        /// A restore asks whether a controller runs.
        case question
        /// A controller runs; the number is that of the question.
        case answer
        /// A restore wants to begin this generation. Its name is known in advance, so finding it needs no listing.
        case bell
    }

    /// The terms of generation N begin at N times this number, so machines refuse all controllers of earlier ones.
    ///
    /// An elected term is the time in seconds or one more than the last term, and so stays within its generation.
    package static let termsPerGeneration: Int64 = 10_000_000_000
    private static let folder: [String] = [SelfBackupArchive.root, "signals"]

    private let storage: any BackupStorage
    private let secret: [UInt8]

    package init(in storage: any BackupStorage, secret: [UInt8]) { (self.storage, self.secret) = (storage, secret) }

    /// The public name of all controllers with this secret.
    package var installation: String { String(signature(of: "installation").prefix(12)) }

    /// The numbers of all signals with a valid signature.
    ///
    /// - Throws: `ArchiveError`.
    package func read() async throws -> [Signal: Set<Int64>] {
        var found: [Signal: Set<Int64>] = [:]
        for object in try await BlockingTask.run({ try await storage.list(below: try ObjectKey(Self.folder)) }) {
            let parts: [Substring] = object.key.components.last?.split(separator: "-") ?? []
            guard parts.count == 3, let signal = Signal(rawValue: String(parts[0])), let number = Int64(parts[1]),
                try key(signal, number) == object.key
            else { continue }
            found[signal, default: []].insert(number)
        }
        return found
    }

    /// Whether the storage finds one name more cheaply than it lists; Amazon charges 12.5 times as much for a listing.
    package var hasBell: Bool { storage.isBucket }

    /// Whether the signals may have news for the controller of a generation.
    package func isRinging(for generation: Int64) async throws -> Bool {
        guard hasBell else { return true }
        return try await storage.exists(try key(.bell, generation + 1))
    }

    /// Removes a bell if the storage allows it; one that stays only costs listings.
    package func silence(bell generation: Int64) async {
        try? await BlockingTask.run { try await storage.clear(try key(.bell, generation)) }
    }

    /// Stores a signal; false if another process has stored it first.
    ///
    /// - Throws: `ArchiveError`.
    @discardableResult
    package func send(_ signal: Signal, _ number: Int64) async throws -> Bool {
        // A storage may take an object with the same content for the result of its own earlier attempt.
        let content: [UInt8] = Array(Hex.encode(RandomBytes.make(count: 16)).utf8)
        do {
            try await BlockingTask.run {
                _ = try await FormWriter.store(content, as: try key(signal, number), in: storage, form: StoredForm())
            }
            return true
        } catch let error as ArchiveError where error.code == .exists {
            return false
        }
    }

    /// Removes a question and its answer if the storage allows it; they do no harm if they stay.
    package func withdraw(question number: Int64) async {
        try? await BlockingTask.run {
            for signal in [Signal.question, .answer] { try await storage.delete(try key(signal, number)) }
        }
    }

    private func key(_ signal: Signal, _ number: Int64) throws(ArchiveError) -> ObjectKey {
        let text: String = "\(signal.rawValue)-\(number)"
        return try ObjectKey(Self.folder + ["\(text)-\(signature(of: text))"])
    }

    private func signature(of text: String) -> String {
        String(Hex.encode(HMACSHA256.code(of: text, key: secret)).prefix(32))
    }
}
