/** What the hosts themselves show of a site's defaults. */
import { ask } from "../../e2e/support/endpoints";
import { addressOf, on, tryOn } from "../../e2e/support/hosts";

const [MASTER_PORT, AGENT_PORT, MARATHON_PORT] = [5050, 5051, 8080];
/** The exit statuses of curl for a connection that is refused, or dropped. */
const NO_CONNECTION = [7, 28];

export interface SafeSite {
    /** They run ZooKeeper and the masters, and the first also runs Marathon. */
    readonly servers: readonly [string, ...string[]];
    readonly agents: readonly [string, string, ...string[]];
    /** The stack's output. */
    readonly authorities: string;
    /** Mesos then also accepts plain text. @default false */
    readonly hasDocker?: boolean;
}

/** This machine must be among the site's administrators. */
export async function expectSafeDefaults({ servers, agents, authorities, hasDocker = false }: SafeSite): Promise<void> {
    const expectTls = async (host: string, port: number, path: string, takesPlain: boolean, status = 200) => {
        const answers = async (ca: string): Promise<boolean> =>
            (await ask(host, port, path, { ca, timeoutMs: 10_000 })).status === status;
        const [tls, plain] = [await answers(authorities), await answers("")];
        expect({ host, port, tls, plain }).toEqual({ host, port, tls: true, plain: takesPlain });
    };
    for (const host of servers) await expectTls(host, MASTER_PORT, "/health", hasDocker);
    for (const host of agents) await expectTls(host, AGENT_PORT, "/health", hasDocker);
    // Marathon asks for its password.
    await expectTls(servers[0], MARATHON_PORT, "/ping", false, 401);
    for (const host of servers)
        expect(await on(host, "cat /etc/zookeeper/conf/zoo.cfg")).toMatch(/^sslQuorum=true\nportUnification=false$/im);
    // The masters reach an agent, and its neighbours do not.
    const probe = `curl -fskm 5 https://${addressOf(agents[0])}:${AGENT_PORT}/health`;
    expect((await tryOn(servers[0], probe)).code).toBe(0);
    expect(NO_CONNECTION).toContain((await tryOn(agents[1], probe)).code);
}
