/** The few settings of a group itself. Its apps, pods and subgroups are never touched: the document that is sent does not name them. */
import * as z from "zod";
import { listOf, parseAnswer } from "../../clients/answer";
import { absoluteId } from "../../definitions/marathon";
import { UserError } from "../../common/errors";
import { type JsonObject, asString, omitKeys, omitUndefined } from "../../common/json";
import type { Properties } from "../wire";
import { type MarathonDependencies, parseServer, SERVER_PROPERTIES, type ServerInputs } from "./marathonServer";
import { type CheckFailure, checkThat, type Context, diffProperties, type ResourceType } from "./resource";

const DEPLOYMENT_TIMEOUT_SEC = 60;

interface Inputs {
    readonly server: ServerInputs | undefined;
    readonly groupId: string;
    readonly settings: JsonObject;
}

function parseInputs({ server, groupId, dependencies, enforceRole }: Properties): Inputs {
    return {
        server: parseServer(server),
        groupId: absoluteId(typeof groupId === "string" ? groupId : "/"),
        settings: omitUndefined({
            dependencies: Array.isArray(dependencies) && dependencies.length > 0 ? dependencies : undefined,
            enforceRole: typeof enforceRole === "boolean" ? enforceRole : undefined,
        }),
    };
}

/** Marathon keeps them as a set of absolute ids, and returns them in any order. */
const nameDependencies = (groupId: string, { dependencies }: JsonObject): string =>
    [...new Set(Array.isArray(dependencies) ? dependencies.map((id) => absoluteId(asString(id), groupId)) : [])]
        .sort()
        .join();

const membersSchema = z.object({
    id: z.string(),
    apps: listOf(z.object({ id: z.string() })),
    pods: listOf(z.object({ id: z.string() })),
    get groups() {
        return z.array(membersSchema).optional();
    },
});

type Members = z.output<typeof membersSchema>;

const parseMembers = (group: JsonObject): Members => parseAnswer(membersSchema, group, "Marathon's group");

/** Ids of all apps and pods in a group and below it. */
const listMembers = ({ apps, pods, groups = [] }: Members): string[] => [
    ...[...apps, ...pods].map(({ id }) => id),
    ...groups.flatMap(listMembers),
];

export function marathonGroupType(dependencies: MarathonDependencies): ResourceType {
    /** What runs in the group without being declared; nothing while the server does not answer. */
    async function findUndeclared({ server, groupId }: Inputs, declared: readonly unknown[]): Promise<string[]> {
        const { client } = dependencies.connectMarathon(server);
        if ((await client.getFacts()) === undefined) return [];
        const group = await client.getGroup(groupId);
        return group === undefined ? [] : listMembers(parseMembers(group)).filter((id) => !declared.includes(id));
    }

    async function applySettings(
        id: string,
        properties: Properties,
        context: Context,
        removed: JsonObject = {},
    ): Promise<void> {
        const { server, settings } = parseInputs(properties);
        const { client, watch } = dependencies.connectMarathon(server);
        const log = (line: string): void => context.log("info", `${id}: ${line}`);
        const accepted = await client.putGroup(id, { ...removed, ...settings }, { log });
        await watch.waitUntilGone(accepted.deploymentId, DEPLOYMENT_TIMEOUT_SEC);
    }

    return {
        async check(properties, _previous, context): Promise<CheckFailure[]> {
            const inputs = parseInputs(properties);
            const { groupId, settings } = inputs;
            const isTopLevel = groupId.split("/").length <= 2;
            const failures = [
                ...checkThat(groupId !== "/", "groupId", "the root group has no settings, and is never deleted"),
                ...checkThat(
                    settings["enforceRole"] !== true || isTopLevel,
                    "enforceRole",
                    "is for top-level groups only",
                ),
            ];
            const { members } = properties;
            if (failures.length > 0 || !Array.isArray(members)) return failures;
            const undeclared = await findUndeclared(inputs, members);
            if (undeclared.length > 0)
                context.log(
                    "warning",
                    `${groupId}: these members are not declared, and are left running: ${undeclared.join(", ")}`,
                );
            return [];
        },

        diff: (before, after) => diffProperties(before, after, [...SERVER_PROPERTIES, "members"], ["groupId"]),

        async create(properties, preview, context) {
            const { groupId } = parseInputs(properties);
            if (!preview) await applySettings(groupId, properties, context);
            return { id: groupId, outputs: { ...properties, groupId } };
        },

        async update(id, before, properties, preview, context) {
            // Marathon keeps a setting that the request leaves out.
            const removed: JsonObject = "dependencies" in parseInputs(before).settings ? { dependencies: [] } : {};
            if (!preview) await applySettings(id, properties, context, removed);
            return { id, outputs: { ...properties, groupId: id } };
        },

        async read(id, properties) {
            const { server, settings } = parseInputs(properties);
            const group = await dependencies.connectMarathon(server).client.getGroup(id);
            if (group === undefined) return undefined;
            const found = parseInputs(group).settings;
            const isSame = nameDependencies(id, found) === nameDependencies(id, settings);
            const live: JsonObject = omitUndefined({
                ...found,
                dependencies: (isSame ? settings : found)["dependencies"],
            });
            // The server reports false by default, which is the same as no declaration.
            const isDefault = live["enforceRole"] === false && settings["enforceRole"] === undefined;
            const inputs = { ...properties, groupId: id, ...(isDefault ? omitKeys(live, "enforceRole") : live) };
            return { id, inputs, outputs: inputs };
        },

        async delete(id, properties, _outputs, context) {
            if (id === "/" || id === "")
                throw new UserError("the root group is never deleted: all apps would be deleted with it");
            const { client, watch } = dependencies.connectMarathon(parseServer(properties["server"]));
            const group = await client.getGroup(id);
            if (group === undefined) return;
            const { apps, pods, groups = [] } = parseMembers(group);
            const members = [...apps, ...pods, ...groups];
            if (members.length > 0) {
                const ids = members.map((member) => member.id).join(", ");
                context.log("warning", `${id}: not deleted, because it is not empty: ${ids}`);
                return;
            }
            const accepted = await client.delete("group", id);
            await watch.waitUntilGone(accepted?.deploymentId, DEPLOYMENT_TIMEOUT_SEC);
        },
    };
}
