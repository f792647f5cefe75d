/** The long suite `modelSite` deploys Pulumi.prod.yaml. Its overlay may change only hosts, placeholders, counts and sources of programs. */
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { isDeepStrictEqual } from "node:util";
import { isObject, type JsonObject } from "../../../common/json";
import { sha256Of } from "../../../programs/service/files";
import { findStackPlaceholders } from "../../../site/checks/placeholders";
import { parseStack } from "../../../site/load";
import { applyOverlay, fillPlaceholders, listModelFiles, type Surroundings } from "../../e2e/support/model/overlay";
import { planOf } from "../site/sites";

const root = join(__dirname, "../../..");
const model = readFileSync(join(root, "Pulumi.prod.yaml"), "utf8");
const isLasting = (pem: string): boolean => Date.parse(new X509Certificate(pem).validTo) > Date.now() + 1e11;
const around: Surroundings = {
    downloadsUrl: "http://downloads.test",
    checksums: { "cctools.tar": "1", "dds.tar": "2", "oauth2-proxy.tar.gz": sha256Of("3") },
    forgeUrl: "http://forge.test",
    s3Url: "http://s3.test",
    issuer: { url: "https://sso.test", ca: rootCertificates.find(isLasting) ?? "" },
    recipient: `age1${"qp".repeat(29)}`,
    hasOwnKernel: true,
};
const site = applyOverlay(model, around);

const ALLOWED = [
    // Hosts and their numbers.
    /^(hosts|ssh|openstack)\b|\.(host|hosts|members)(\.\w+)?$/,
    /^pools\.(kernel|\w+\.overrides|\w+\.systemdSupport|\w+\.resources\.cpus)$/,
    /^firewall\.(clients|hostNetworks|bareMetal)$/,
    // Sources of programs.
    /^distribution\b|^pools\.build\.packages$/,
    /^(marathon|metronome)\.(image|tarball|package|program|javaOptions|heapMiB)\b/,
    /^workloads\.builds\.checks\.o2\.(api|repository)$/,
    /^pages\.login\.(ca|tarball\.sha256)$/,
];

const hasPlaceholder = (value: unknown): boolean => findStackPlaceholders({ value } as JsonObject).length > 0;

/** Paths of the changed values that were no placeholders. */
function listChanges(before: unknown, after: unknown, path: readonly string[] = []): string[] {
    if (isObject(before) && isObject(after))
        return Object.keys({ ...before, ...after }).flatMap((key) =>
            listChanges(before[key], after[key], [...path, key]),
        );
    const isFilled =
        hasPlaceholder(before) && fillPlaceholders(JSON.stringify(before), around) === JSON.stringify(after);
    return isFilled || isDeepStrictEqual(before, after) ? [] : [path.join(".")];
}

const listForbidden = (overlaid: unknown): string[] =>
    listChanges(parseStack(model).config, overlaid).filter((path) => !ALLOWED.some((pattern) => pattern.test(path)));

test("the overlay changes only what is allowed, and gives a valid site", () => {
    expect(listForbidden(site)).toEqual([]);
    expect(planOf(site).pools.flatMap(({ agents }) => agents)).toHaveLength(7);
});

test.each([
    ["cpus: 20,", "cpus: 2,", "workloads.builds.builders.slc9.sizes.large.cpus"],
    ["/alice/sim/", "/sim/", "workloads.productions.minimum-bias.upload"],
    ["roles: [dds]", "roles: [other]", "frameworks.dds.roles"],
])("a change of %s would be noticed", (text, replacement, path) => {
    expect(listForbidden(applyOverlay(model.replace(text, replacement), around))).toEqual([path]);
});

test("no placeholder is left, and only their lines change in prod/", () => {
    const texts = listModelFiles().map((file) => readFileSync(join(root, "prod", file), "utf8"));
    const filled = texts.flatMap((text) => fillPlaceholders(text, around).split("\n"));
    const edited = texts.flatMap((text) => text.split("\n")).filter((line, index) => line !== filled[index]);
    expect(edited.filter((line) => !hasPlaceholder(line))).toEqual([]);
    expect([site, ...filled].filter(hasPlaceholder)).toEqual([]);
});
