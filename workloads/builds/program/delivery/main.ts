/** `mesos-builds deliver [--once] FILE`. With `--once`, the exit status is 1 if anything could not be delivered. */
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { startPage } from "../../../../programs/pages/server";
import { exitWith, logLine, messageOf } from "../../../../programs/service/process";
import { parseConfig } from "../../../../programs/service/settings";
import { Delivery } from "./delivery";
import { deliveryRoutes } from "./serve";
import { type DeliveryConfig, deliverySchema } from "./settings";

function readConfig(file: string): DeliveryConfig {
    try {
        return parseConfig(deliverySchema, readFileSync(file, "utf8"));
    } catch (error) {
        exitWith(2, `${file}: ${messageOf(error)}`);
    }
}

export async function runDelivery(args: readonly string[] = process.argv.slice(3)): Promise<void> {
    const [file, ...others] = args.filter((arg) => arg !== "--once");
    if (file === undefined || file.startsWith("-") || others.length > 0)
        exitWith(2, "usage: mesos-builds deliver [--once] FILE");
    const config = readConfig(file);
    // Everybody must be able to read what is delivered.
    process.umask(0o022);
    // A process that is inside a CVMFS repository keeps it from being remounted.
    process.chdir("/");
    const stop = new AbortController();
    const { signal } = stop;
    process.on("SIGTERM", () => stop.abort()).on("SIGINT", () => stop.abort());
    const delivery = new Delivery({ config, signal, log: logLine });
    // Also with --once: the port keeps a second process out of the folder and the transaction.
    await startPage({ port: config.statusPort }, deliveryRoutes(delivery)).catch((error: unknown) =>
        exitWith(1, `${messageOf(error)}; is this delivery already running?`),
    );
    do {
        await delivery.deliverAll();
        if (args.includes("--once")) process.exit(signal.aborted || delivery.status().troubles.length > 0 ? 1 : 0);
        await sleep(config.everySec * 1000, undefined, { signal }).catch(() => undefined);
    } while (!signal.aborted);
    process.exit(0);
}
