/** Recognizes the move of a master or an agent between Apache Mesos and clusterd. */
import type { ManagedPackage, Preflight } from "../plan/types";

type Flavour = NonNullable<Preflight["flavour"]>;

export interface Server {
    readonly packages: readonly ManagedPackage[];
    readonly preflight?: Pick<Preflight, "flavour" | "cgroup">;
}

const TITLES: Readonly<Record<Flavour, string>> = { apache: "Apache Mesos", clusterd: "clusterd" };

const hasPackage = ({ packages }: Server, wanted: string): boolean => packages.some(({ name }) => name === wanted);

/** For states that do not record it. Early sites installed clusterd as `mesos` too, so that name alone says nothing. */
function inferFlavour(before: Server, after: Server): Flavour | undefined {
    const cgroup = before.preflight?.cgroup;
    if (cgroup === "v1") return "apache";
    if (cgroup === "v2") return "clusterd";
    if (hasPackage(before, "aventer-mesos") && hasPackage(after, "mesos")) return "clusterd";
    return hasPackage(before, "mesos") && hasPackage(after, "aventer-mesos") ? "apache" : undefined;
}

/** @returns e.g. "clusterd replaces Apache Mesos"; undefined if the flavour stays the same */
export function describeFlavourChange(before: Server, after: Server): string | undefined {
    const [old, next] = [before.preflight?.flavour ?? inferFlavour(before, after), after.preflight?.flavour];
    return old === undefined || next === undefined || old === next
        ? undefined
        : `${TITLES[next]} replaces ${TITLES[old]}`;
}
