/** Jobs that run until the test lets them end, and that record their own starts and ends in a folder on their agent. */
import { on } from "../../e2e/support/hosts";
import { eventually } from "../../e2e/support/steps";

export const RECORDS = "/srv/journey";

/** @param name of the job; it may contain a campaign's placeholders */
export const holdJob = (name: string): string =>
    `echo start ${name} $(id -u) >>${RECORDS}/log; until [ -e ${RECORDS}/go-${name} ]; do sleep 1; done; echo end ${name} >>${RECORDS}/log`;

export interface Start {
    readonly job: string;
    readonly host: string;
    readonly uid: string;
    readonly hasEnded: boolean;
}

const PATIENCE = { timeoutSec: 240, everyMs: 2000 };

export class HeldJobs {
    public constructor(private readonly hosts: readonly string[]) {}

    /** Forgets all records. */
    public async reset(): Promise<void> {
        const command = `mkdir -p ${RECORDS} && rm -f ${RECORDS}/* && install -m 666 /dev/null ${RECORDS}/log`;
        await Promise.all(this.hosts.map((host) => on(host, command)));
    }

    /** @param prefix of the jobs' names */
    public async listStarts(prefix: string): Promise<Start[]> {
        const read = async (host: string): Promise<Start[]> => {
            const log = await on(host, `cat ${RECORDS}/log`);
            return Array.from(log.matchAll(/^start (\S+) (\d+)$/gm), ([, job = "", uid = ""]) => ({
                job,
                host,
                uid,
                hasEnded: log.includes(`end ${job}\n`),
            }));
        };
        return (await Promise.all(this.hosts.map(read))).flat().filter(({ job }) => job.startsWith(prefix));
    }

    /** The jobs that have started more than once. */
    public async listRepeated(prefix: string): Promise<string[]> {
        const jobs = (await this.listStarts(prefix)).map(({ job }) => job);
        return jobs.filter((job, index) => jobs.indexOf(job) !== index);
    }

    /** The starts of jobs that have not ended anywhere. */
    public async listOpen(prefix: string): Promise<Start[]> {
        const starts = await this.listStarts(prefix);
        return starts.filter(({ job }) => !starts.some((other) => other.job === job && other.hasEnded));
    }

    public async waitForOpen(prefix: string, count: number): Promise<Start[]> {
        let open: Start[] = [];
        const probe = async () => ((open = await this.listOpen(prefix)).length === count ? open : undefined);
        return eventually(`${count} jobs of ${prefix} run`, probe, PATIENCE, () => JSON.stringify(open));
    }

    /** Lets these jobs end, wherever they run. */
    public async release(starts: readonly Start[]): Promise<void> {
        const files = starts.map(({ job }) => `${RECORDS}/go-${job}`).join(" ");
        if (files !== "") await Promise.all(this.hosts.map((host) => on(host, `touch ${files}`)));
    }

    /** Lets these jobs end. While one of them waits for a place to start again, the jobs in its way end too. */
    public async finish(prefix: string, starts: readonly Start[]): Promise<void> {
        await this.release(starts);
        let polls = 0;
        const probe = async (): Promise<true | undefined> => {
            const open = await this.listOpen(prefix);
            if (!open.some(({ job }) => starts.some((start) => start.job === job))) return true;
            if (++polls % 5 === 0) await this.release(open);
            return undefined;
        };
        await eventually(`the jobs ${starts.map(({ job }) => job).join(", ")} end`, probe, PATIENCE);
    }
}
