import { requestMesos } from "../../clients/mesos/request";
import type { Credential, MesosTls } from "../../clients/scheduler";

/**
 * Reads JSON from the master to which a framework is subscribed.
 * @param master `host:port`
 */
export async function readMaster(
    master: string | undefined,
    path: string,
    { credential, tls }: { readonly credential?: Credential | undefined; readonly tls?: MesosTls | undefined },
): Promise<unknown> {
    if (master === undefined) throw new Error("not subscribed to a master");
    const [address = "", port] = master.split(/:(?=\d+$)/);
    const server = { address, port: Number(port) };
    const { status, body } = await requestMesos(server, { path, credential, mayTakeLong: true }, { tls });
    if (status !== 200) throw new Error(`HTTP ${status}`);
    return JSON.parse(body);
}
