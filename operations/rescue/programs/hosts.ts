/** Which Mesos, Marathon and Metronome each host should have, and has. */
import { RUN_FIRST_LINE } from "../../../clients/ssh/python";
import { firstLine } from "../../../common/errors";
import { groupBy } from "../../../common/groupBy";
import { readLibrary, toPython } from "../../../provider/host/library";
import { isInstalled } from "../../../provider/host/inspect";
import { schedulerArtifact } from "../../../site/plan/schedulerInstall";
import type { Artifact, HostSpec, ManagedPackage } from "../../../site/plan/types";
import { COPY_SEC, runOnEach, runPython } from "../hosts";
import { type KeptProgram, programNames } from "../manifest";
import type { RescueContext, RescueSite } from "../site";

/** It has either a package or an artifact. */
export interface PlannedProgram {
    readonly name: KeptProgram["name"];
    readonly package?: ManagedPackage;
    readonly artifact?: Artifact;
}

interface ProgramState extends Pick<KeptProgram, "system" | "package" | "version"> {
    readonly isInstalled: boolean;
    readonly hasDnf: boolean;
}

type Target = Pick<HostSpec, "host" | "connection">;

export interface ProgramOnHost extends Target {
    readonly planned: PlannedProgram;
    /** Undefined if the host did not answer. */
    readonly state: ProgramState | undefined;
}

/** Calls `serve_programs` of host_programs.py. */
export function callHost(
    target: Target,
    action: "describe" | "send" | "receive",
    argument: object,
    file: Buffer = Buffer.alloc(0),
): Promise<Buffer> {
    const code = `${readLibrary(["host_install", "host_programs"])}\nserve_programs("${action}", ${toPython(argument)})\n`;
    const input = Buffer.concat([Buffer.from(`${JSON.stringify(code)}\n`), file]);
    const timeoutSec = action === "describe" ? undefined : COPY_SEC;
    return runPython(target, `${action} programs`, RUN_FIRST_LINE, { input, timeoutSec });
}

/** @param specs the services of one host */
function listPlanned({ site }: RescueSite, specs: readonly HostSpec[]): PlannedProgram[] {
    const nameOf = ({ sha256 }: Artifact): KeptProgram["name"] =>
        (["marathon", "metronome"] as const).find(
            (kind) => site[kind] !== undefined && schedulerArtifact(kind, site[kind])?.sha256 === sha256,
        ) ?? "mesos";
    const artifacts = specs.flatMap((spec) => spec.artifacts).filter(({ kind }) => kind !== "python");
    const packages = specs.flatMap((spec) => spec.packages);
    return programNames.flatMap((name): PlannedProgram[] => {
        const artifact = artifacts.find((one) => nameOf(one) === name);
        if (artifact !== undefined) return [{ name, artifact }];
        const found = packages.find((one) => (one.provides ?? one.name) === name);
        return found === undefined ? [] : [{ name, package: found }];
    });
}

/** Whether a copy is of the declared release, for whichever system. */
export function isCopyOf(planned: PlannedProgram, kept: KeptProgram): boolean {
    if (kept.name !== planned.name || kept.artifact !== planned.artifact?.sha256) return false;
    const { package: wanted } = planned;
    const packages = { [kept.package ?? ""]: kept.version ?? "" };
    return (
        wanted === undefined ||
        (["apt", "dnf"] as const).some((packageManager) => isInstalled(wanted, { packages, packageManager }))
    );
}

const HOSTS_PER_LOG_LINE = 500;

/**
 * Hosts that do not answer are named in the log.
 *
 * @param isAsked the other hosts are listed without a state. @default - all are asked
 */
export async function surveyPrograms(
    { site, progress }: RescueContext,
    isAsked: (host: string) => boolean = () => true,
): Promise<ProgramOnHost[]> {
    const { masters, schedulers, pools } = site.plan;
    const services = [
        ...masters.members,
        ...schedulers.flatMap(({ members }) => members),
        ...pools.flatMap(({ agents }) => agents),
    ];
    const byHost = groupBy(services, ({ host }) => host);
    const total = [...byHost.keys()].filter(isAsked).length;
    let done = 0;
    const hosts = await runOnEach([...byHost.values()], async (specs) => {
        const [{ host, connection, offline }] = specs;
        const programs = listPlanned(site, specs);
        let states: ProgramState[] = [];
        try {
            if (programs.length > 0 && offline !== true && isAsked(host))
                states = JSON.parse(
                    String(await callHost({ host, connection }, "describe", programs)),
                ) as ProgramState[];
        } catch (error) {
            progress.log(`warning: the programs on a host could not be listed: ${firstLine(error)}`);
        }
        if (isAsked(host) && ++done % HOSTS_PER_LOG_LINE === 0)
            progress.log(`programs: asked ${done} of ${total} hosts`);
        return programs.map((planned, index) => ({ host, connection, planned, state: states[index] }));
    });
    return hosts.flat();
}
