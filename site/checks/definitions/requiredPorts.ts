/**
 * Fixed ports that Marathon does not reserve. Without `requirePorts`, `port` is only the app's service port: the task gets another one in
 * `$PORT0`, to which health checks and load balancers connect.
 */
import type { DeclaredWork, DefinitionReport } from "./work";
import { parseApp, type ParsedApp } from "../../../definitions/marathon/parsed";

/** Whether the app most likely listens on the port itself, because nothing tells it the assigned one. */
function listensOnPort({ cmd, args, env, container }: ParsedApp, port: number): boolean {
    const { docker } = container ?? {};
    const command = JSON.stringify([cmd, args, env, docker?.parameters]);
    if (/PORT/.test(command)) return false;
    // A script can read the variable, but an image mostly has a port of its own.
    return new RegExp(`\\b${port}\\b`).test(command) || (docker !== undefined && cmd === undefined);
}

export function checkRequiredPorts({ items }: DeclaredWork, report: DefinitionReport): void {
    for (const { kind, definition, source } of items) {
        const app = parseApp(definition);
        if (kind === "pod" || app.requirePorts === true) continue;
        app.portDefinitions?.forEach(({ port = 0 }, index) => {
            if (port > 0 && listensOnPort(app, port))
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
