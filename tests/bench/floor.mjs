// The floor of a preview: a program that registers as many resources as the site, with nothing in them.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { project } from "./lib.mjs";

/** Removes the notes that OpenStack's plugin adds to inputs, such as `__defaults`. */
const withoutNotes = (inputs) =>
    JSON.parse(JSON.stringify(inputs, (key, value) => (key.startsWith("__") ? undefined : value)));

/** What our policies and the diffs of files read stays structured; all other plain values become one text. */
function compactInputs({ host, zone, packages, operator, testSecret, files, rollout, service, ...others }) {
    const { masters, ...shown } = service;
    const mapFiles = (map) => Object.fromEntries(Object.entries(files).map(([path, file]) => [path, map(file)]));
    const modes = mapFiles((file) => ({ ...file, content: undefined }));
    return {
        ...{ host, zone, packages, operator, testSecret, service: shown, rollout: { tier: rollout.tier } },
        files: mapFiles(({ content }) => ({ content })),
        rest: JSON.stringify({ ...others, masters, rollout, modes }),
    };
}

/** @returns source code of an agent's inputs */
function renderAgentInputs(resources, reshape) {
    const { inputs } = resources.findLast((resource) => resource.inputs?.service?.kind === "mesosAgent");
    const marked = JSON.stringify(reshape(inputs), (_, value) => (value?.ciphertext === undefined ? value : "SECRET"));
    return marked.replaceAll('"SECRET"', "password");
}

const inputsOfThings = {
    none: () => '{ name: "t" + i }',
    agent: (resources) => renderAgentInputs(resources, (inputs) => inputs),
    compactAgent: (resources) => renderAgentInputs(resources, compactInputs),
};

/**
 * @param site a project of lib.mjs with a deployed stack
 * @param withCloud OpenStack's resources keep their inputs and their real plugin
 * @param inputs of the other resources: a key of `inputsOfThings`
 * @returns a project whose stack of the same name is deployed
 */
export async function makeFloor(site, stack, { withCloud = false, inputs = "none" } = {}) {
    const file = join(site.dir, "exported.json");
    await site.run(["stack", "export", "-s", stack, "--file", file]);
    const { resources } = JSON.parse(readFileSync(file, "utf8")).deployment;
    const declared = resources.filter(({ type }) => !type.startsWith("pulumi:"));
    const cloud = declared
        .filter(({ type, custom }) => withCloud && custom && type.startsWith("openstack:"))
        .map((resource) => ({ type: resource.type, inputs: withoutNotes(resource.inputs) }));
    const components = declared.filter(({ custom }) => !custom).length;
    const main = `
const { ComponentResource, CustomResource, secret } = require("@pulumi/pulumi");
const password = secret("x".repeat(32));
${JSON.stringify(cloud)}.forEach(({ type, inputs }, i) => new CustomResource(type, "c" + i, inputs, { ignoreChanges: ["userData"] }));
for (let i = 0; i < ${components}; i++) new ComponentResource("trivial:index:Group", "g" + i);
for (let i = 0; i < ${declared.length - cloud.length - components}; i++) new CustomResource("trivial:index:Thing", "t" + i, ${inputsOfThings[inputs](resources)});
`;
    const floor = await project(
        "floor",
        { [stack]: "config: {}\n" },
        { main, plugins: true, isOffline: true, sizedLike: site },
    );
    await floor.pretendUp(stack, { timeoutSec: 1800 });
    return floor;
}

/** @throws if the preview finds something to do */
export async function previewUnchanged(site, stack) {
    const result = await site.preview(stack);
    if (/ to (create|update|replace|delete)/.test(result.output))
        throw new Error(`not a no-op preview:\n${result.output.slice(-2000)}`);
    return result;
}
