import ControllerRuntime
import Inspectors
import Model
import Store
import Synchronization

/// Finds stopped work in the records that belong to the report of no cluster.
final class StoppedWorkWatch: Component {
    private static let interval: Duration = .seconds(15)

    let name: String = "watch for stopped work"
    private let store: RecordStore
    private let found: Mutex<[Kind: [Finding]]> = Mutex([:])

    init(in store: RecordStore) { self.store = store }

    var findings: [Finding] { found.withLock { found in StoppedWork.otherKinds.flatMap { found[$0] ?? [] } } }

    func run() async {
        repeat { await read(at: .now) } while (try? await Task.sleep(for: Self.interval)) != nil
    }

    func read(at now: Timestamp) async {
        for kind in StoppedWork.otherKinds {
            // After an error of the store, the findings stay until the next round.
            guard let records = try? await store.list(StoreQuery(kind)).records else { continue }
            let own: [Finding] = records.flatMap { StoppedWork.findings(of: kind, $0.document, at: now) }
            found.withLock { $0[kind] = own }
        }
    }
}
