import Model
import Plans

/// The rules for requests of operations.
extension RecordRules {
    static func problem(ofRequestIn new: EtcdCluster, replacing old: EtcdCluster?) -> FieldProblem? {
        let key = EtcdCluster.operationKey
        let former = old?.metadata.annotations[key]
        guard let request = new.metadata.annotations[key], request != former else { return nil }
        let field = FieldPath("metadata.annotations").appending(key)
        guard former == nil else {
            return FieldProblem(
                field, .forbidden,
                "another request waits for the end of an operation; try again later, or remove it first with "
                    + "`kubectl annotate ec \(shell: new.metadata.name) \(shell: key)-`")
        }
        do throws(InvalidRequest) {
            var cluster = new
            cluster.status = old?.status ?? EtcdClusterStatus()
            return try ClusterOperation(request: request).problem(for: cluster).map {
                FieldProblem(field, .forbidden, $0)
            }
        } catch {
            return FieldProblem(field, .invalid, error.description)
        }
    }
}
