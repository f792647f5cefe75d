import { describeRefreshErrors } from "../../../../cli/report/refreshErrors";
import { renderMarkdown } from "../../../../cli/report/renderMarkdown";
import { createReport } from "../../../../cli/report/report";
import type { Preview } from "../../../../cli/report/steps";

test.each(["kept as recorded", "kept as it was remembered"])(
    "a resource that was %s is not checked, also in logs of earlier versions",
    (text) => {
        const message = `${text}: bm5: cannot reach it\n  fix: check its power`;
        const urn = "urn:pulumi:s::p::mesos:index:HostConfig::agent-bm5";
        const resource = { urn, name: "agent-bm5", type: "mesos:index:HostConfig", gone: false, paths: [] };
        const preview: Preview = {
            ...{ stack: "s", site: {}, steps: [], errors: [], warnings: [], violations: [], failed: false },
            outputs: { before: undefined, after: undefined },
            refreshed: [{ ...resource, messages: [message] }],
        };
        expect(createReport(preview)).toMatchObject({
            drift: [],
            unseen: [`agent-bm5: ${text}: bm5: cannot reach it`],
        });
        expect(renderMarkdown(createReport(preview))).toContain("0 unchanged; not fully checked for drift.");
    },
);

test("a cloud that cannot be refreshed takes one line for each reason, not one for each resource", () => {
    const reason = "Error creating OpenStack networking client: You must provide a password to authenticate";
    const failure = (name: string): string =>
        `Preview failed: refreshing urn:pulumi:s::p::openstack:networking/port:Port::${name}: 1 error occurred:\n\t* ${reason}`;
    const repetition = `sdk-v2/provider2.go:572: sdk.helper_schema: ${reason}: provider=openstack@5.4.0`;
    expect(describeRefreshErrors([repetition, failure("b"), failure("a"), "another error\nwith details"])).toEqual([
        "another error",
        `a, b: ${reason}`,
    ]);
});
