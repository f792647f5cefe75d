/** Marathon over HTTPS: asked as our clients ask it, with what is to be trusted, while a run changes whose certificates are shown. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { HttpGroup } from "../../../clients/http/group";
import { sendRequest, type RequestError } from "../../../clients/http/request";
import { addressOf, on } from "./hosts";
import { copyDir } from "./places";
import { pulumi, up } from "./stack";
import { eventually, pause, tell } from "./steps";
import { MARATHON_PORT, marathonPassword, SERVERS } from "./work";

export const urls = (port: number, ...of: string[]): string[] => of.map((host) => `https://${addressOf(host)}:${port}`);

async function marathon(ca: string): Promise<HttpGroup> {
    const login = { username: "marathon", password: await marathonPassword() };
    return new HttpGroup("Marathon", { urls: urls(MARATHON_PORT, ...SERVERS), ca, ...login });
}

/** Ids of all running tasks. */
export async function running(ca: string): Promise<string[]> {
    const { body } = await (await marathon(ca)).requestJson("GET", "/v2/tasks");
    return (body as { tasks: { id: string; state: string }[] }).tasks
        .filter(({ state }) => state === "TASK_RUNNING")
        .map(({ id }) => id)
        .sort();
}

/** Serial number of the certificate that a server shows. */
export const serial = (host: string): Promise<string> =>
    on(
        host,
        `openssl s_client -connect ${addressOf(host)}:${MARATHON_PORT} </dev/null 2>/dev/null | openssl x509 -noout -serial`,
    );

/** Certificates of the authorities that this stack tells others to trust. */
export async function authorities(): Promise<string> {
    const { code, stdout } = await pulumi(["stack", "output", "authorities"]);
    expect(code).toBe(0);
    return stdout;
}

/** The variables with which the plugin trusts the site's servers, for an import or another program. */
export async function trustVariables(): Promise<NodeJS.ProcessEnv> {
    const file = join(copyDir(), "authorities.pem");
    writeFileSync(file, await authorities());
    return { PULUMI_MESOS_MASTERS_CA: file, PULUMI_MESOS_MARATHON_CA: file, PULUMI_MESOS_METRONOME_CA: file };
}

/**
 * Runs an up under a constant load: Marathon's API is asked all the time as our clients ask it, and each server alone whether it is
 * there. They trust what was to be trusted before the run.
 */
export async function upUnderLoad(ca: string): Promise<{ told: string; asked: number; slowestMs: number }> {
    const api = await marathon(ca);
    const before = await running(ca);
    const failed: string[] = [];
    let [going, asked, slowestMs] = [true, 0, 0];
    const ping = (url: string): Promise<boolean> =>
        sendRequest(`${url}/ping`, { headers: {}, ca, signal: AbortSignal.timeout(5000) }).then(
            (answer) => {
                // That it asks for a password is an answer, from somebody who is trusted.
                answer.resume();
                return true;
            },
            (error: unknown) => {
                if ((error as RequestError).hasBadCertificate) failed.push(`${url}: ${(error as Error).message}`);
                return false;
            },
        );
    const ask = async (): Promise<void> => {
        while (going) {
            const began = Date.now();
            const { status, body } = await api.requestJson("GET", "/v2/tasks");
            const ids = (body as { tasks: { id: string }[] }).tasks.map(({ id }) => id).sort();
            if (status !== 200) failed.push(`HTTP ${status}`);
            // A leader that has just begun may not have heard of all of them yet; it never has others.
            if (ids.some((id) => !before.includes(id))) failed.push(`other tasks: ${ids.join(", ")}`);
            slowestMs = Math.max(slowestMs, Date.now() - began);
            asked += 1;
            await pause(50);
        }
    };
    const look = async (): Promise<void> => {
        while (going) {
            const there = await Promise.all(urls(MARATHON_PORT, ...SERVERS).map(ping));
            if (!there.includes(true)) failed.push("no server is there");
            await pause(200);
        }
    };
    const work = [ask(), ask(), look()];
    const told = await up().finally(() => (going = false));
    await Promise.all(work);
    expect(failed).toEqual([]);
    await eventually("the tasks are known again", async () =>
        (await running(ca)).join() === before.join() ? true : undefined,
    );
    tell(`${asked} questions, none failed, the slowest took ${slowestMs} ms`);
    return { told, asked, slowestMs };
}
