import Manifests
import Model

/// Applies hundreds of manifests, several at a time, so that the controller stores them in common commits.
struct BulkApply {
    typealias Applied = (outcome: ManifestApplication.Outcome, record: Value)

    /// Up to this number of manifests are applied one after the other.
    static let threshold: Int = 100
    private static let batchSize: Int = 64
    /// As many as a client has connections.
    private static let width: Int = 8

    /// Applies a manifest; if the second argument is true, it creates the record without looking for it first.
    let apply: @Sendable (Manifest, Bool) async throws -> Applied
    /// Whether all records of the last batch were new, so that the next ones probably are.
    var expectsNew: Bool = false

    /// Divides ordered manifests into batches of one kind.
    static func batches(of manifests: [Manifest]) -> [[Manifest]] {
        manifests.reduce(into: []) { batches, manifest in
            if let last = batches.last, last.count < batchSize, last[0].kind.kind == manifest.kind.kind {
                batches[batches.count - 1].append(manifest)
            } else {
                batches.append([manifest])
            }
        }
    }

    /// The results in the order of the manifests; nil for each one that must be applied alone afterwards.
    ///
    /// A record can fail here because it refers to another one of the batch. The second attempt reports lasting errors.
    mutating func perform(_ batch: [Manifest]) async -> [Applied?] {
        var results: [Applied?] = Array(repeating: nil, count: batch.count)
        await withTaskGroup(of: (Int, Applied?).self) { [apply, expectsNew] group in
            // A record with a generated name could be created twice.
            for (begun, index) in batch.indices.filter({ !batch[$0].name.isEmpty }).enumerated() {
                if begun >= Self.width, let (ended, result) = await group.next() {
                    // If the controller is gone, each further attempt would wait for its time limit.
                    guard let result else { break }
                    results[ended] = result
                }
                group.addTask { (index, try? await apply(batch[index], expectsNew)) }
            }
            for await (ended, result) in group { results[ended] = result }
        }
        expectsNew = results.allSatisfy { $0?.outcome == .created }
        return results
    }
}
