/** Allows the hosts' confined keys on an SSH store of backups, with the login of whoever deploys. */
import { createHash } from "node:crypto";
import { parseSshLocation } from "../../clients/backups/location";
import { findSshLogin, runOnStore } from "../../clients/backups/sshLogin";
import type { Connection } from "../../clients/ssh/connection";
import { formatCall, pythonCommand, RUN_FIRST_LINE } from "../../clients/ssh/python";
import { firstLine, UserError } from "../../common/errors";
import { failureReason } from "../../common/process";
import { isRunFor } from "../../common/runContext";
import access from "../../programs/backup/mesos_access.py";
import gate from "../../programs/backup/mesos_gate.py";
import type { Properties } from "../wire";
import { type Context, diffProperties, type ResourceType, warnKeptAsRecorded } from "./resource";

/** As `BackupAccessArgs`. */
interface Inputs {
    readonly name: string;
    readonly location: string;
    readonly connections: readonly Connection[];
    readonly needsHostKeys: boolean;
    readonly grants: readonly { readonly mode: string }[];
}

/** As `allow_keys` in mesos_access.py returns it. */
interface Answer {
    readonly isCurrent: boolean;
    readonly hostKeys: string[];
}

const TIMEOUT_SEC = 60;
/** The output that tells which program the store has. It is empty if the store differs from the inputs. */
const GATE = "gate";
const gateDigest = createHash("sha256").update(gate).digest("hex");

const parseInputs = (properties: Properties): Inputs => properties as unknown as Inputs;

export async function askStore({ name, location, connections, grants }: Inputs, isDryRun: boolean): Promise<Answer> {
    const url = new URL(location);
    // As the hosts do, which have no SSH configuration.
    url.username ||= "root";
    const login = await findSshLogin(url.href, connections, TIMEOUT_SEC);
    const request = { name, grants, gate, isDryRun, folder: parseSshLocation(location).folder };
    const input = Buffer.from(formatCall({ mesos_gate: gate, mesos_access: access }, "allow_keys", request));
    const result = await runOnStore(location, login, `${pythonCommand} ${RUN_FIRST_LINE}`, TIMEOUT_SEC, input);
    if (result.code === 0) return JSON.parse(result.stdout.toString()) as Answer;
    throw new UserError(
        `${location}: cannot allow the hosts' keys: ${failureReason(result)}\n` +
            "  fix: the store needs Python 3, OpenSSH's sftp-server, and an account that can write its folder and ~/.ssh/authorized_keys; for other stores, see `backup.timer.access`",
    );
}

export function backupAccessType(ask = askStore): ResourceType {
    async function apply(properties: Properties): Promise<Properties> {
        const inputs = parseInputs(properties);
        const { hostKeys } = await ask(inputs, false);
        if (hostKeys.length > 0 || !inputs.needsHostKeys) return { hostKeys, [GATE]: gateDigest };
        throw new UserError(
            `${inputs.location}: /etc/ssh has no host keys\n  fix: declare them in \`backup.timer.hostKeys\``,
        );
    }

    /** A store that is down must hold up neither a restore nor a site that runs. */
    const tryToApply = (properties: Properties, context: Context): Promise<Properties> =>
        apply(properties).catch((error: unknown) => {
            context.log(
                "warning",
                `the new keys could not be authorized on the backup store, so run up again: ${firstLine(error)}`,
            );
            return { hostKeys: context.outputs?.["hostKeys"] ?? [], [GATE]: "" };
        });

    return {
        check: () => [],

        diff(before, after, { outputs }) {
            const { changes } = diffProperties(before, after, ["connections"]);
            // The state of a restore may be older than the keys that the store allows.
            const isStale = outputs?.[GATE] !== gateDigest || isRunFor("repair");
            return { changes: changes.length === 0 && isStale ? [{ path: ["grants"], kind: "update" }] : changes };
        },

        async create(properties, isPreview, context) {
            const { name: id, needsHostKeys } = parseInputs(properties);
            if (isPreview) return { id, outputs: {} };
            const mayFail = isRunFor("repair") && !needsHostKeys;
            return { id, outputs: await (mayFail ? tryToApply(properties, context) : apply(properties)) };
        },

        async update(id, before, properties, isPreview, context) {
            const isSameStore = parseInputs(before).location === parseInputs(properties).location;
            if (isPreview) return { id, outputs: isSameStore ? { hostKeys: context.outputs?.["hostKeys"] ?? [] } : {} };
            return { id, outputs: await (isSameStore ? tryToApply(properties, context) : apply(properties)) };
        },

        async read(id, inputs, outputs, context) {
            try {
                const { isCurrent, hostKeys } = await ask(parseInputs(inputs), true);
                return { id, inputs, outputs: { hostKeys, [GATE]: isCurrent ? gateDigest : "" } };
            } catch (error) {
                warnKeptAsRecorded(context, error);
                return { id, inputs, outputs };
            }
        },

        async delete(_id, properties, _outputs, context) {
            const inputs = parseInputs(properties);
            // The site may have been rebuilt in another stack, whose hosts have the same keys.
            if (inputs.grants.some(({ mode }) => mode !== "read")) return;
            await ask({ ...inputs, grants: [] }, false).catch((error: unknown) =>
                context.log("warning", `the keys could not be revoked on the backup store: ${firstLine(error)}`),
            );
        },
    };
}
