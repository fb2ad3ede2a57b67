import Model
import Transport

extension HTTPClientHead {
    /// Whether the answer comes from a controller that is too old for this command.
    ///
    /// Each version of the API sends `Audit-Id`. An answer without it, such as the error of a proxy, shows no version.
    var isOfOutdatedController: Bool {
        header("Audit-Id") != nil
            && OutdatedProgram("the controller", version: header(OutdatedProgram.versionHeader)) != nil
    }
}
