/**
 * The apps, jobs, quotas and other work that a program declares as resources on its site. The planner takes them beside the work in the
 * site's files, so both get the same checks and defaults.
 */
import type { Definition } from "../definitions/files";
import type { GroupSettings } from "../definitions/marathon/group";
import { absoluteId } from "../definitions/marathon/paths";
import { isWrappedSecret, type RecordedResource } from "../clients/pulumiState";
import { nameOf } from "../clients/pulumiUrn";
import { type Issue, makeIssue } from "../common/issue";
import { asObject, asString, isObject, type Json, type JsonObject, UNKNOWN } from "../common/json";
import { maskSecrets } from "../common/masking";
import { parseRange } from "../common/ranges";
import { isFileWork, isProgramWork } from "./deployed/record";
import type { StackState } from "./deployed/state";
import { formatPath } from "./fieldPath";
import type { Reserved } from "./plan/capacities";
import { fieldNames } from "./plan/reservations";

export interface ProgramResource {
    /** Without the package, e.g. `MarathonApp`. */
    readonly type: string;
    readonly name: string;
    /** A value that is not known yet is {@link UNKNOWN}. */
    readonly inputs: JsonObject;
    /** The texts in them that are secret. @default - none */
    readonly secrets?: readonly string[];
    /** It is read from the state, so it is neither checked nor completed. @default false */
    readonly isDeployed?: boolean;
}

export type ProgramWork = readonly ProgramResource[];

/** For the parts of a plan. */
export interface FromProgram {
    /** The position of its resource in the {@link ProgramWork}. @default - the site registers the resource */
    readonly origin?: number;
}

const KINDS: Readonly<Record<string, Definition["kind"]>> = {
    MarathonApp: "app",
    MarathonPod: "pod",
    MetronomeJob: "job",
};

const typeOf = ({ type }: RecordedResource): string => type.slice(type.lastIndexOf(":") + 1);

const hideEncrypted = (_key: string, value: unknown): unknown => (isWrappedSecret(value) ? UNKNOWN : value);

/** @param resources those of one site */
export const readProgramWork = (resources: readonly RecordedResource[]): ProgramWork =>
    resources
        .filter((resource) => isProgramWork(resource) && resource.delete !== true)
        .map((resource) => ({
            type: typeOf(resource),
            name: nameOf(resource.urn),
            inputs: JSON.parse(JSON.stringify(resource.inputs ?? {}, hideEncrypted)) as JsonObject,
            isDeployed: true,
        }));

export const isKnown = (value: unknown): boolean => !JSON.stringify(value ?? null).includes(UNKNOWN);

/** @returns the resources of a type, with their positions, and with titles that differ even if their names do not */
function select(work: ProgramWork, type: string) {
    const counts = new Map<string, number>();
    return work.flatMap((resource, origin) => {
        if (resource.type !== type) return [];
        const count = (counts.get(resource.name) ?? 0) + 1;
        counts.set(resource.name, count);
        return { ...resource, origin, title: `${type} "${resource.name}"${count === 1 ? "" : `#${count}`}` };
    });
}

/** Quotas and weights. */
const SETTINGS = { MesosQuota: "quotas", MesosWeight: "weights" } as const;

export const listSettings = (work: ProgramWork) =>
    Object.entries(SETTINGS).flatMap(([type, section]) =>
        select(work, type)
            .filter(({ inputs: { role, limits, guarantees, force, weight } }) =>
                isKnown([role, limits, guarantees, force, weight]),
            )
            .map((resource) => ({ ...resource, section, role: asString(resource.inputs["role"]) })),
    );

function declareQuota({ limits, guarantees, force }: JsonObject): object {
    const rename = (amounts: Json | undefined): object =>
        Object.fromEntries(Object.entries(asObject(amounts)).map(([name, value]) => [fieldNames[name] ?? name, value]));
    return { limits: rename(limits), guarantees: rename(guarantees), force };
}

/** @returns the declaration of a site with the program's quotas and weights, and an issue for each role that gets a second one */
export function addSettings(declaration: unknown, work: ProgramWork): { config: unknown; issues: Issue[] } {
    let config = declaration;
    const issues: Issue[] = [];
    const titles = new Map<string, string>();
    for (const { section, role, inputs, title, isDeployed } of listSettings(work)) {
        const declared = asObject(asObject(config)[section]);
        const path = formatPath([section, role]);
        if (!Object.hasOwn(declared, role)) {
            const value = section === "quotas" ? declareQuota(inputs) : inputs["weight"];
            config = { ...asObject(config), [section]: { ...declared, [role]: value } };
            titles.set(path, title);
        } else if (isDeployed !== true) {
            const message = `is declared twice: in ${titles.get(path) ?? `the site's \`${section}\``} and in ${title}`;
            issues.push({ ...makeIssue("ROLE_DUPLICATE", path, message, { fix: "remove one of them" }), file: title });
        }
    }
    return { config, issues };
}

/** Issues about the program's quotas and weights get the title of their resource in place of a file. */
export function locateSettings(issues: readonly Issue[], work: ProgramWork): Issue[] {
    const settings = listSettings(work);
    return issues.map((issue) => {
        const own = settings.find(({ section, role }) =>
            `${issue.path}.`.startsWith(`${formatPath([section, role])}.`),
        );
        return own === undefined ? issue : { ...issue, file: issue.file ?? own.title };
    });
}

export const listGroups = (work: ProgramWork): (GroupSettings & FromProgram)[] =>
    select(work, "MarathonGroup")
        .map(
            ({ inputs: { groupId, dependencies, enforceRole }, origin }) =>
                ({ id: groupId, dependencies, enforceRole, origin }) as GroupSettings,
        )
        .filter(isKnown);

/** As far as they decide what fits on an agent. */
export const listReservations = (work: ProgramWork): Reserved[] =>
    select(work, "MesosReservation").map(({ inputs: { hostname, role, resources, ports = [] } }) => ({
        hostname: asString(hostname),
        role: asString(role),
        resources: asObject(resources) as Record<string, number>,
        ports: [ports].flat().map((range) => parseRange(asString(range))),
    }));

export interface ProgramDefinition extends Definition, Required<FromProgram> {
    /** Paths of the values that are not known yet, e.g. `["env", "DB"]`. */
    readonly unknown: readonly (readonly string[])[];
}

function listUnknown(value: Json | undefined, path: readonly string[] = []): (readonly string[])[] {
    if (value === UNKNOWN) return [path];
    if (typeof value !== "object" || value === null) return [];
    return Object.entries(value).flatMap(([key, item]) => listUnknown(item, [...path, key]));
}

/** An unknown value is usually the deployed one. Without that, an app could seem to lose its volumes or their backups. */
function recall(value: Json, deployed: Json | undefined): Json {
    if (value === UNKNOWN) return deployed === undefined || isWrappedSecret(deployed) ? value : deployed;
    if (Array.isArray(value)) return value.map((item, index) => recall(item, [deployed].flat()[index]));
    if (!isObject(value)) return value;
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, recall(item, asObject(deployed)[key])]));
}

/** Fields that may be unknown without misleading the checks of other fields. */
const INDEPENDENT = new Set(
    "cmd args exec env environment labels value description fetch uris artifacts image hostPath user constraints cpus mem disk instances schedules".split(
        " ",
    ),
);

const isCheckable = ({ unknown }: ProgramDefinition): boolean =>
    unknown.every((path) => path.some((key) => INDEPENDENT.has(key)));

/** The errors about something that is not declared. */
const UNDECLARED = ["APP_DEPENDENCY_UNKNOWN", "JOB_DEPENDENCY_UNKNOWN", "HAND_OVER_UNKNOWN", "BACKUP_DATA_APP"];

/** The program's apps, pods and jobs. */
export class ProgramDefinitions {
    /** Without those whose id is unknown. */
    public readonly definitions: readonly ProgramDefinition[];
    private readonly all: readonly ProgramDefinition[];
    private readonly bySource: ReadonlyMap<string, ProgramDefinition>;

    /**
     * @param state the site's part of it. @default - nothing is deployed
     * @param inFiles the definitions in files; each replaces a deployed resource of the program with its id. @default - none
     */
    public constructor(
        private readonly work: ProgramWork = [],
        state?: StackState,
        inFiles: readonly Definition[] = [],
    ) {
        const recorded = isKnown(work) ? [] : (state?.resources() ?? []);
        const deployed = new Map(
            recorded.filter((one) => !isFileWork(one)).map((one) => [`${typeOf(one)} ${nameOf(one.urn)}`, one.inputs]),
        );
        const read = ({ type, name, inputs: { definition = {} } }: ProgramResource): Json =>
            recall(definition, deployed.get(`${type} ${name}`)?.["definition"]);
        const allSchedules = select(work, "MetronomeSchedule");
        this.all = Object.entries(KINDS).flatMap(([type, kind]) =>
            select(work, type).map((resource): ProgramDefinition => {
                const { origin, title: source, inputs, isDeployed } = resource;
                const recalled = read(resource);
                const own: JsonObject = recalled === UNKNOWN ? { id: UNKNOWN } : asObject(recalled);
                const unknown = isDeployed === true ? [[]] : listUnknown(inputs["definition"]);
                const schedules = kind === "job" ? allSchedules.filter((one) => one.inputs["jobId"] === own["id"]) : [];
                if (schedules.length === 0) return { kind, source, origin, definition: own, unknown };
                if (!isKnown(schedules.map((one) => one.inputs["definition"]))) unknown.push(["schedules"]);
                const definition = { ...own, schedules: schedules.map(read).filter(isKnown) };
                return { kind, source, origin, definition, unknown };
            }),
        );
        const idOf = ({ kind, definition }: Definition): string => `${kind} ${absoluteId(asString(definition["id"]))}`;
        const moved = new Set(inFiles.map(idOf));
        this.definitions = this.all.filter(
            (one) => isKnown(one.definition["id"]) && !(work[one.origin]?.isDeployed === true && moved.has(idOf(one))),
        );
        this.bySource = new Map(this.definitions.map((one) => [one.source, one]));
    }

    public findOrigin(source: string): number | undefined {
        return this.bySource.get(source)?.origin;
    }

    public isDeployed(source: string): boolean {
        return this.work[this.findOrigin(source) ?? -1]?.isDeployed === true;
    }

    /** One warning for each resource of which too little is known to check it. */
    public warnOfUnchecked(): Issue[] {
        const message = "was not checked: it has values that only a preview can know";
        return this.all
            .filter((one) => !isCheckable(one))
            .map(({ source }) => ({ ...makeIssue("INPUT_UNKNOWN", source, message), file: source }));
    }

    /** Leaves out the issues that may be due to unknown values, and hides secrets in the others. */
    public filterIssues(issues: readonly Issue[]): Issue[] {
        const hasUnknownId = this.all.some(({ definition }) => !isKnown(definition["id"]));
        const secrets = this.work.flatMap((resource) => resource.secrets ?? []);
        const mask = (text: string | undefined) => text && maskSecrets(text, secrets);
        return issues
            .filter((issue) => isKnown(issue) && !(hasUnknownId && UNDECLARED.includes(issue.code)))
            .filter((issue) => this.isCertain(issue))
            .map((issue) =>
                secrets.length === 0
                    ? issue
                    : { ...issue, message: mask(issue.message) ?? "", value: mask(issue.value), fix: mask(issue.fix) },
            );
    }

    private isCertain({ file = "", path, code }: Issue): boolean {
        const own = this.bySource.get(file);
        if (own === undefined) return true;
        if (code.endsWith("_DUPLICATE")) return own.unknown.every(([key = "id"]) => key !== "id");
        const keys = path.slice(file.length).split(/[/(]/);
        return isCheckable(own) && !own.unknown.flat().some((key) => INDEPENDENT.has(key) && keys.includes(key));
    }
}
