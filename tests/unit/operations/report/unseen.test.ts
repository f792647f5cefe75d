import { describeRefreshErrors } from "../../../../stack/preview/refreshErrors";

test("a cloud that cannot be refreshed takes one line for each reason, not one for each resource", () => {
    const reason = "Error creating OpenStack networking client: You must provide a password to authenticate";
    const failure = (name: string): string =>
        `Preview failed: refreshing urn:pulumi:s::p::openstack:networking/port:Port::${name}: 1 error occurred:\n\t* ${reason}`;
    const repetition = `sdk-v2/provider2.go:572: sdk.helper_schema: ${reason}: provider=openstack@5.4.0`;
    expect(describeRefreshErrors([repetition, failure("b"), failure("a"), "another error\nwith details"])).toEqual([
        "another error; with details",
        `a, b: ${reason}`,
    ]);
});
