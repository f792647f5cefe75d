import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pinSources } from "../../../cli/pin/command";
import { addPins, findUnpinned } from "../../../cli/pin/sources";
import { sha256 } from "../../../operations/rescue/manifest";
import { type JsonSchema, listVariants, siteJsonSchema } from "../../../site/jsonSchema";
import { fieldsOf } from "../../support/schemaValues";

const cwd = mkdtempSync(join(tmpdir(), "pin-"));
const file = join(cwd, "Pulumi.x.yaml");
const server = createServer(({ url }, response) => {
    if (url === "/a.tgz") response.end("release");
    else if (url === "/page") response.writeHead(200, { "Content-Type": "text/html" }).end();
    else response.writeHead(url === "/gone" ? 404 : 302, { Location: url === "/moved" ? "/a.tgz" : url }).end();
});
const urlOf = (path: string): string => `http://me:hidden@127.0.0.1:${(server.address() as AddressInfo).port}/${path}`;

beforeAll(async () => {
    writeFileSync(join(cwd, "Pulumi.yaml"), "name: site\nruntime: nodejs\n");
    writeFileSync(join(cwd, "a.deb"), "release");
    await once(server.listen(0, "127.0.0.1"), "listening");
});
afterEach(() => jest.restoreAllMocks());
afterAll(() => {
    server.close();
    rmSync(cwd, { recursive: true });
});

async function pin(text: string): Promise<{ status: number; text: string; output: string }> {
    writeFileSync(file, text);
    const spies = [process.stdout, process.stderr].map((stream) => jest.spyOn(stream, "write").mockReturnValue(true));
    const status = await pinSources({ cwd, stack: "x" });
    return { status, text: readFileSync(file, "utf8"), output: spies.map(({ mock }) => mock.calls.join("")).join("") };
}

test.each(["\n", "\r\n"])("only the missing checksums are added, with lines that end in %j", async (newline) => {
    const pinned = `config:
  pulumi-mesos:site:
    distribution:
      kind: package
      source: ${cwd}/a.deb # ours
      sha256: "${sha256("release")}"
    nodejs: {source: /gone.tgz, sha256: kept}
    workloads: {builds: {recipes: {source: alidist}}}
    marathon: { tarball: { source: "${urlOf("moved")}", sha256: "${sha256("release")}" } }
    metronome:
      packageFile:
        source: >-
          ${cwd}/a.deb
        sha256: "${sha256("release")}"`.replaceAll("\n", newline);
    expect(await pin(pinned.replace(/,?\s+sha256: "\w+"/g, ""))).toMatchObject({ status: 0, text: pinned });
});

test.each([
    ["gone", "HTTP 404"],
    ["page", "it is a web page"],
    ["loop", "more than 10 redirects"],
])("a bad source is named without its password, and the others are pinned: %s", async (path, reason) => {
    const { status, text, output } = await pin(
        `config:\n  site:\n    nodejs: {source: "${urlOf(path)}"}\n    distribution: {source: ${cwd}/a.deb}\n`,
    );
    expect([status, text.match(/sha256/g)?.length]).toEqual([1, 1]);
    expect(output).toMatch(new RegExp(`Pulumi.x.yaml:3: nodejs: .*: ${reason}`));
    expect(output).not.toContain("hidden");
});

test("the images of workers get their digest in their name", () => {
    const pinned = `config:
  site:
    workloads:
      workQueue:
        container:
          image: sim:1@sha256:0 # sim:1
        projectWorkers: [{projects: a, container: {image: "reco@sha256:0"}}, {container: {image: b@sha256:kept}}]`;
    const text = pinned.replaceAll("@sha256:0", "");
    const pins = findUnpinned(text).map((source) => ({ ...source, sha256: "0" }));
    expect([pins.map(({ source }) => source), addPins(text, pins)]).toEqual([["sim:1", "reco"], pinned]);
});

function listPathsWithChecksum(schema: JsonSchema, path: readonly string[]): (readonly string[])[] {
    return listVariants(schema).flatMap((variant) => {
        const { additionalProperties: entry, items } = variant;
        const children = Object.entries({ ...fieldsOf(variant), anyKey: entry, 0: items }).filter(
            (child): child is [string, JsonSchema] => typeof child[1] === "object",
        );
        if ("sha256" in fieldsOf(variant)) return [path];
        return children.flatMap(([key, child]) => listPathsWithChecksum(child, [...path, key]));
    });
}

test("every field of the schema that takes a checksum is found", () => {
    const paths = listPathsWithChecksum(siteJsonSchema(), []);
    const found = paths.flatMap((path) => {
        const site = path.reduceRight<object>((value, key) => ({ [key]: value }), { source: "a.tgz" });
        return findUnpinned(JSON.stringify({ config: { site } })).map((source) => source.path);
    });
    expect(found).toEqual(paths.map((path) => path.join(".")));
    expect(found).toContain("pages.login.tarball");
});
