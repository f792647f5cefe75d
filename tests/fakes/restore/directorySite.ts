/** The site of dataSite.ts with a directory in place of the volumes, on hosts that come and go. */
import { readFileSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ProcessResult } from "../../../common/process";
import { installDataProgram } from "../../support/restic";
import { DataSite } from "./dataSite";

const PATH = "/srv/db";
/** A restore by version 1.3 differs only in that its mark does not name the former host. */
const AS_RELEASED = `import mesos_restore as r
write = r.write_mark
r.write_mark = lambda settings, place, mark: write(settings, place, {k: v for k, v in mark.items() if k != "formerHost"})`;

export class DirectorySite extends DataSite {
    public recordsMoves = true;
    /** How far the clock of the next program is from the site's time. */
    public errorSec = 0;
    /** The site's time begins in the past, so that a restore can name any moment of it. */
    private aheadSec = -20 * 3600;

    /** Lets a quarter of an hour pass. @returns a moment of it, as `--at` takes it */
    public wait(): string {
        this.aheadSec += 900;
        return new Date(Date.now() + (this.aheadSec - 600) * 1000).toISOString().slice(0, 19);
    }

    public pathOf(host: string): string {
        return join(this.homeOf(host), "db");
    }

    /** As `up` does. Other hosts keep their settings, like hosts that were down. */
    public deploy(hosts: readonly string[]): void {
        // The store tells deployments apart by their seconds.
        this.aheadSec += 2;
        const nowSec = Date.now() / 1000 + this.aheadSec;
        this.planned = this.plan({ path: PATH, hosts, keep: 20 });
        for (const spec of this.planned.plan.services.dataBackup) {
            installDataProgram(this.homeOf(spec.host), spec);
            const file = join(this.homeOf(spec.host), "etc/db.json");
            writeFileSync(file, readFileSync(file, "utf8").replace(PATH, this.pathOf(spec.host)));
            utimesSync(file, nowSec, nowSec);
        }
    }

    public override run(host: string, verb: string, input = ""): Promise<ProcessResult> {
        const clock = `time.time = lambda read=time.time: read() + ${this.aheadSec + this.errorSec}`;
        return super.run(host, verb, input, `${clock}\n${this.recordsMoves ? "" : AS_RELEASED}`);
    }
}
