/** Where users do not get what the ledger has decided, and what in the ledger needs a release manager. */
import type { BuildLedger } from "../../../../clients/releases/ledger";
import { groupBy } from "../../../../common/groupBy";
import { abbreviateList } from "../../../../common/wording";
import type { DeliveryReport } from "./parts";

export interface ReleaseProblem {
    readonly build: string;
    readonly text: string;
    readonly fix: string;
}

type Run = BuildLedger["runs"][number];
type Served = DeliveryReport["served"][number];

const titleOf = ({ tag, run }: Run): string => tag ?? run;

function describeDifference(runs: readonly Run[], served: Served): string | undefined {
    const latest = runs.find(({ isLatest }) => isLatest);
    const withdrawn = runs.filter(({ run, standing }) => standing === "withdrawn" && served.runs.includes(run));
    if (withdrawn.length > 0) return `still serves the withdrawn ${abbreviateList(withdrawn.map(titleOf)).join(", ")}`;
    if (served.latest === latest?.run || latest?.isDeliverable === false) return undefined;
    const given = runs.find(({ run }) => run === served.latest);
    // Until its round has ended, a delivery may lag behind with a good run.
    const isOnItsWay = served.ordered !== (latest?.run ?? "") && (given === undefined || given.standing === "released");
    if (isOnItsWay) return undefined;
    const [actual, wanted] = [given, latest].map((run) => run && (given?.tag === latest?.tag ? run.run : titleOf(run)));
    return `serves ${actual ?? "nothing"} as latest instead of ${wanted ?? "nothing"}`;
}

/** @param reports by delivery */
export function listProblems(
    build: string,
    runs: readonly Run[],
    reports: ReadonlyMap<string, DeliveryReport>,
): ReleaseProblem[] {
    const command = `pulumi-mesos build ${build}`;
    const latest = runs.find(({ isLatest }) => isLatest);
    const problems: ReleaseProblem[] = [];
    for (const [name, report] of reports) {
        const differences = report.served
            .filter((served) => served.build === build)
            .flatMap((served) => {
                const text = describeDifference(runs, served);
                return text === undefined ? [] : { text, format: served.format };
            });
        const rebuild = latest?.tag === undefined ? command : `${command} --retry ${latest.tag}`;
        const fix =
            latest?.isStored === false
                ? `the store has lost the latest run; restore its newest backup, or run \`${rebuild}\``
                : `if the delivery's next round does not correct this, run \`pulumi-mesos why delivery/${name}\` to find the cause`;
        for (const [text, same] of groupBy(differences, (one) => one.text)) {
            const formats = same.map(({ format }) => format).join(", ");
            problems.push({ build, text: `the delivery ${name} (${formats}) ${text}`, fix });
        }
    }
    const basis = runs.find(({ run }) => run === latest?.restsOn);
    if (latest !== undefined && basis !== undefined)
        problems.push({
            build,
            text: `${titleOf(latest)} is the latest, but has passed only because it agrees with the withdrawn ${titleOf(basis)}`,
            fix: `\`${command} --retry ${titleOf(latest)}\` validates it again; \`--withdraw\` and \`--accept\` decide at once`,
        });
    return problems;
}
