/** What has changed since a preview was reviewed: two previews of one stack, compared. */
import { secretText } from "../../clients/pulumiState";
import { UNKNOWN } from "../../common/json";
import { abridgePackedFile } from "../../common/packedFile";
import { sortNames } from "../../common/wording";
import type { Preview, Step } from "../../stack/preview/steps";
import { changedLines } from "./lineDiff";
import { groupByLines, type LineGroup } from "./lineGroups";

const participles: Readonly<Record<Step["change"], string>> = {
    same: "unchanged",
    create: "created",
    update: "updated",
    delete: "deleted",
    replace: "replaced",
};

/** The content of a file has the name of the file. */
const labelOf = (path: string): string => path.replace(/^files\.(.+)\.content$/, "$1");

/** Paths on the machine that runs Pulumi differ between a pipeline and an administrator. */
const isLocalPath = (path: string): boolean =>
    /(^|\.)(connection|route)\..*\b(privateKeyFile|knownHostsFile)$/.test(path);

/** Property paths with their values: strings as they are, everything else as JSON. */
function flattenProperties(value: unknown, path = ""): [string, string][] {
    if (value === undefined) return [];
    if (typeof value === "object" && value !== null && Object.keys(value).length > 0)
        return Object.entries(value).flatMap(([key, item]) =>
            flattenProperties(item, path === "" ? key : `${path}.${key}`),
        );
    return [[path, typeof value === "string" ? abridgePackedFile(value) : JSON.stringify(value)]];
}

/** The inputs that do not depend on the machine that runs Pulumi, as paths and values. */
export const listPortableInputs = (state: Step["after"]): [string, string][] =>
    flattenProperties(state?.inputs).filter(([path]) => !isLocalPath(path));

export function inputDifferences(reviewed: Step["after"], current: Step["after"]): string[] {
    const before = new Map(listPortableInputs(reviewed));
    const after = new Map(listPortableInputs(current));
    return sortNames(new Set([...before.keys(), ...after.keys()])).flatMap((path) => {
        const [a, b] = [before.get(path) ?? "", after.get(path) ?? ""];
        if (a === b || a === UNKNOWN || b === UNKNOWN) return [];
        if (a === secretText || b === secretText) return [`${labelOf(path)}: a secret`];
        return changedLines(a, b).map((line) => `${labelOf(path)}: ${line}`);
    });
}

/** @param reviewed undefined for a resource that was not in the reviewed preview; the same for `current` */
function stepDifferences(reviewed: Step | undefined, current: Step | undefined): string[] {
    const [before, after] = [reviewed?.change ?? "same", current?.change ?? "same"];
    if (before !== after) return [`${participles[before]} when reviewed, now ${participles[after]}`];
    if (after === "delete") return [];
    return [
        ...inputDifferences(reviewed?.before, current?.before).map((line) => `present: ${line}`),
        ...inputDifferences(reviewed?.after, current?.after).map((line) => `planned: ${line}`),
    ];
}

/** @returns nothing when both previews would do the same */
export function findDeviations(reviewed: Preview, current: Preview): LineGroup[] {
    const before = new Map(reviewed.steps.map((step) => [step.urn, step]));
    const after = new Map(current.steps.map((step) => [step.urn, step]));
    // Components have no state of their own.
    const resources = [...new Map([...before, ...after]).values()].filter(
        ({ type }) => !type.startsWith("pulumi-mesos:"),
    );
    const deviations = groupByLines(
        resources.map(({ urn, name }) => ({ name, lines: stepDifferences(before.get(urn), after.get(urn)) })),
    );
    return current.failed
        ? [...deviations, { names: [current.stack], lines: ["the preview is refused now"] }]
        : deviations;
}

/** Inputs that the program or the plugin derives from the state or the site. They may differ from run to run without any edit. */
const DERIVED =
    /^(established|siteVersions|isBehind|awaitsSetup|formerPassword|leaving|definition|files|packages|service\.members|volumeApps|__\w+)\b/;

/** What changes in a resource that the engine calls the same: how its host is reached, checked and rolled out, and `confirm`. */
export function listSettingChanges({ type, change, before, after }: Step): string[] {
    if (change !== "same" || !type.startsWith("mesos:")) return [];
    const declared = (state: Step["after"]): Step["after"] =>
        state && {
            ...state,
            inputs: Object.fromEntries(listPortableInputs(state).filter(([path]) => !DERIVED.test(path))),
        };
    return inputDifferences(declared(before), declared(after));
}
