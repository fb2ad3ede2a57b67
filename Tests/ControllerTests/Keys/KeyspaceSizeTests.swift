import Testing

@testable import Services

struct KeyspaceSizeTests {
    @Test(
        "A request asks for fewer keys if their values are large",
        arguments: [
            (0, nil, 2500), (10, nil, 2500), (317, 200_000, 2500), (400, 10_000, 100), (180, 120, 8), (180, 0, 8),
            (180, nil, 200),
        ] as [(Int64, Int64?, Int)])
    func step(mebibytes: Int64, keys: Int64?, step: Int) {
        #expect(KeyspaceSize(bytes: mebibytes << 20, keys: keys).step == step)
    }
}
