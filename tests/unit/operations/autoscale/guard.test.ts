import { findForbiddenSteps } from "../../../../operations/autoscale/guard";
import { areLocksStale } from "../../../../stack/engine/killedRuns";
import type { Change } from "../../../../stack/preview/steps";
import { elasticSite } from "../../site/elasticSite";
import { planOf } from "../../site/sites";

const plan = planOf(elasticSite());

test.each<[change: Change, resource: string, isAllowed: boolean]>([
    ["create", "openstack:compute/instance:Instance::vm1-instance", true],
    ["create", "command:local:Command::vm1/cvmfs", true],
    ["delete", "mesos:index:HostConfig::agent-vm2", true],
    ["same", "mesos:index:HostConfig::master-bm1", true],
    ["create", "pulumi:providers:command::default_1_2_1", true],
    ["update", "pulumi:providers:openstack::openstack-p", false],
    ["delete", "mesos:index:HostConfig::agent-vm1", false],
    ["replace", "openstack:compute/instance:Instance::vm2-instance", false],
    ["create", "mesos:index:HostConfig::agent-vm10", false],
    ["create", "mesos:index:MarathonApp::agent-vm1", false],
    ["update", "mesos:index:HostConfig::master-bm1", false],
    ["update", "mesos:index:HostConfig::autoscaler-bm1", false],
])("to add vm1 and remove vm2, a plan may %s %s: %s", (change, resource, isAllowed) => {
    const steps = [{ change, urn: `urn:pulumi:s::p::parent$${resource}` }];
    expect(findForbiddenSteps(steps, plan, { add: ["vm1"], remove: ["vm2"] })).toHaveLength(isAllowed ? 0 : 1);
});

test.each<[holders: string[], isStale: boolean]>([
    [["here (pid 1)"], true],
    [["here (pid 2)"], false],
    [["laptop (pid 1)"], false],
    [["here (pid 1)", "laptop (pid 1)"], false],
    [[], false],
])("locks of %j may be removed: %s", (holders, isStale) => {
    const message = holders
        .map((holder) => `  s3://b/l.json: created by ann@${holder} at 2030-01-01T00:00:00Z`)
        .join("\n");
    expect(areLocksStale(message, "here", (pid) => pid === 2)).toBe(isStale);
});
