import Model
import Testing

struct OutdatedProgramTests {
    @Test(arguments: ["2.0.0", "2.0.0-rc.1", "2.1.3", "10.0.0"])
    func supportedAndLaterVersionsAreAccepted(version: String) {
        #expect(OutdatedProgram("the agent", version: version) == nil)
    }

    @Test func theRefusalNamesTheProgramItsVersionAndTheUpgrade() {
        #expect(
            OutdatedProgram("the agent", version: "1.3.0")?.description
                == "the agent has version 1.3.0, which is too old; upgrade it to Lodestone 2.0.0 or later")
    }

    @Test(arguments: [nil, "", "new"] as [String?])
    func aProgramWithoutAVersionIsOutdated(version: String?) {
        #expect(
            OutdatedProgram("the agent", version: version)?.description
                == "the agent is older than version 2.0.0; upgrade it to Lodestone 2.0.0 or later")
    }
}
