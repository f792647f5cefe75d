import { changed, faultsOf } from "./sites";

test.each([
    ["appc", "images.example.org", true],
    ["appc", "https://", false],
    ["docker", "images.example.org", false],
])("with %s images, the appc prefix %s is refused: %s", (provider, prefix, isRefused) => {
    const site = changed({
        "pools work imageProviders": [provider],
        "pools work flags": { appc_simple_discovery_uri_prefix: prefix },
    });
    expect(JSON.stringify(faultsOf(site)).includes("appc_simple_discovery_uri_prefix")).toBe(isRefused);
});
