/** Fake Marathon, Metronome and master beside a stack of the real engine, which blocks the test's own process while it runs. */
import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { OLDEST_RELEASE } from "../../lab/metronome/releases";
import { shared } from "./shared";

export interface Services {
    readonly marathon: string;
    readonly metronome: string;
    /** Requires the credentials `tests:secret`. */
    readonly master: string;
    stop(): void;
}

/** @param role Marathon's, with a principal, as persistent volumes need. @default - none */
export async function startServices(role = "", metronomeVersion = OLDEST_RELEASE): Promise<Services> {
    const child: ChildProcess = spawn(process.execPath, [join(shared().dir, "services.js"), role, metronomeVersion], {
        stdio: ["pipe", "pipe", "inherit"],
    });
    const line = await new Promise<string>((resolve, reject) => {
        child.stdout?.once("data", (data: Buffer) => resolve(data.toString()));
        child.once("exit", (code) => reject(new Error(`the fake services ended with ${code ?? "a signal"}`)));
    });
    const addresses = JSON.parse(line) as Omit<Services, "stop">;
    // At once: the engine that comes next blocks this process, and the end of a pipe would wait for it.
    return { ...addresses, stop: () => void child.kill("SIGKILL") };
}
