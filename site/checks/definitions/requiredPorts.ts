/**
 * Fixed ports that Marathon does not reserve. Without `requirePorts`, `port` is only the app's service port: the task gets another one in
 * `$PORT0`, to which health checks and load balancers connect.
 */
import { asNumber, asObject, type JsonObject, objectsIn } from "../../../common/json";
import type { DeclaredWork, DefinitionReport } from "./work";

/** Whether the app most likely listens on the port itself, because nothing tells it the assigned one. */
function listensOnPort({ cmd, args, env, container }: JsonObject, port: number): boolean {
    const { docker } = asObject(container);
    const command = JSON.stringify([cmd, args, env, asObject(docker)["parameters"]]);
    if (/PORT/.test(command)) return false;
    // A script can read the variable, but an image mostly has a port of its own.
    return new RegExp(`\\b${port}\\b`).test(command) || (docker !== undefined && cmd === undefined);
}

export function checkRequiredPorts({ items }: DeclaredWork, report: DefinitionReport): void {
    for (const { kind, definition, source } of items) {
        if (kind === "pod" || definition["requirePorts"] === true) continue;
        objectsIn(definition["portDefinitions"]).forEach((item, index) => {
            const port = asNumber(item["port"]);
            if (port > 0 && listensOnPort(definition, port))
                report.warn(
                    "PORT_NOT_REQUIRED",
                    `${source}/portDefinitions(${index})/port`,
                    `the task gets another port, in $PORT${index}: health checks and load balancers connect to that one`,
                    {
                        value: port,
                        fix: `let the app listen on $PORT${index}, use a bridge network with containerPort: ${port}, or set requirePorts: true`,
                    },
                );
        });
    }
}
