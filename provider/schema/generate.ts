/**
 * Writes the types and the JSON Schema of definitions, and the package schema of the plugin, from which Pulumi makes the packages of
 * other languages.
 *
 *     node bin/schema.js [--check]    `--check` only compares; exit status 1: a file is out of date
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PROJECT_DIR } from "../../common/project";
import { definitionFields } from "./definitionFields";
import { renderDefinitionSchema } from "./definitionSchema";
import { renderDefinitionTypes } from "./definitionTypes";
import { PREFIX, readPackage } from "./packageReader";
import type { PackageSpec, ResourceSpec } from "./spec";

/**
 * The functions of `provider/sdk` are left out: they prepare and repair what the site's own program creates on OpenStack, by the
 * names and marks that only this program gives. Outside of it, one of them would delete servers and ports.
 */
const settings = {
    name: "mesos",
    displayName: "Apache Mesos",
    description:
        "Apps of Marathon, jobs of Metronome, and the quotas, weights, reservations and maintenance windows of Apache Mesos.",
    license: "Apache-2.0",
    keywords: ["mesos", "marathon", "metronome", "kind/native", "category/infrastructure"],
    // Generated packages can be used from a folder: with a go.mod, and the plugin's version.
    meta: { supportPack: true },
    language: {
        // The default import path has the major version in it, so programs would have to change their imports.
        go: {
            generateResourceContainerTypes: true,
            importBasePath: "example.com/pulumi-mesos/sdk/go/mesos",
            respectSchemaVersion: true,
        },
        nodejs: { respectSchemaVersion: true },
        python: { pyproject: { enabled: true }, respectSchemaVersion: true },
    },
};

function listDefinitionFields(resource: ResourceSpec, fields: string): ResourceSpec {
    const { definition, ...others } = resource.inputProperties;
    const description = `${definition?.description ?? ""} Fields:\n\n${fields}`;
    return { ...resource, inputProperties: { ...others, definition: { ...definition, description } } };
}

function createSchema(): PackageSpec {
    const { resources, ...rest } = readPackage(join(PROJECT_DIR, "provider", "sdk", "index.ts"));
    const described = Object.entries(resources).map(([token, resource]) => {
        const fields = definitionFields[token.slice(PREFIX.length)];
        return [token, fields === undefined ? resource : listDefinitionFields(resource, fields)] as const;
    });
    return { ...settings, ...rest, resources: Object.fromEntries(described) };
}

function updateFile(name: string, text: string): void {
    const file = join(PROJECT_DIR, name);
    if (existsSync(file) && readFileSync(file, "utf8") === text) return;
    if (process.argv.includes("--check")) {
        process.stderr.write(`${name} is out of date: run \`npm run generated\`\n`);
        process.exitCode = 1;
    } else {
        writeFileSync(file, text);
        process.stdout.write(`wrote ${name}\n`);
    }
}

// The types come first: the package schema is read from classes that import them.
for (const [name, text] of Object.entries(renderDefinitionTypes())) updateFile(name, text);
updateFile("schema/definitions.schema.json", renderDefinitionSchema());
updateFile("schema/mesos.schema.json", `${JSON.stringify(createSchema(), undefined, 4)}\n`);
