/**
 * The OpenStack project that the site's machines are in. Its id is recorded at the first run with credentials; a run with those of another
 * project is refused, because it would take all machines for lost.
 */
import { CloudUnreachable } from "../../clients/openstack/api";
import type { CloudProject, OpenStack } from "../../clients/openstack/client";
import type { CloudRef } from "../../clients/openstack/credentials";
import { firstLine, UserError } from "../../common/errors";
import type { Properties } from "../wire";
import {
    checkThat,
    type CheckFailure,
    type Context,
    diffProperties,
    keptInState,
    type ResourceType,
    type State,
} from "./resource";

interface Inputs {
    /** The stack file's name for the project. */
    readonly project: string;
    readonly cloud: CloudRef;
    /** Added by `check`. */
    readonly projectId?: string;
}

const parseInputs = (properties: Properties): Inputs => properties as unknown as Inputs;

function formatTarget({ name, id }: CloudProject, { cloud, authUrl = "OS_AUTH_URL", region }: CloudRef): string {
    const place = cloud === undefined ? `at ${authUrl}` : `in the cloud ${cloud}`;
    return `${name} (${id}) ${place}${region === undefined ? "" : `, region ${region}`}`;
}

function checkProject(inputs: Inputs, recorded: string | undefined, found: CloudProject): CheckFailure[] {
    const target = formatTarget(found, inputs.cloud);
    const { conflict } = found;
    if (conflict !== undefined)
        return checkThat(
            false,
            "",
            `project ${inputs.project} is ${target}, but the OpenStack plugin would use ${conflict.name ?? conflict.id ?? "another one"}, because ${conflict.cause}; nothing was changed\n  fix: ${conflict.fix}`,
        );
    return checkThat(
        recorded === undefined || recorded === found.id,
        "",
        `project ${inputs.project} is now ${target}, but the site's machines are in the project ${String(recorded)}; nothing was changed\n  fix: use the credentials of that project: see \`openstack.projects\` in the stack file, clouds.yaml, and the variables OS_*`,
    );
}

export function cloudProjectType(connect: (cloud: CloudRef) => OpenStack): ResourceType {
    const createState = (properties: Properties): State => {
        const { project, projectId = "" } = parseInputs(properties);
        return { id: `project/${project}`, outputs: { project, projectId } };
    };

    async function findProject(inputs: Inputs, context: Context): Promise<CloudProject | undefined> {
        try {
            return await connect(inputs.cloud).getProject();
        } catch (error) {
            // A preview works without a cloud.
            if (!(error instanceof CloudUnreachable || error instanceof UserError)) throw error;
            context.log("debug", `project ${inputs.project} was not checked: ${firstLine(error)}`);
            return undefined;
        }
    }

    return {
        ...keptInState(),

        async check(properties, previous, context) {
            const inputs = parseInputs(properties);
            const recorded = previous && parseInputs(previous).projectId;
            const found = await findProject(inputs, context);
            if (found !== undefined)
                context.log("info", `project ${inputs.project}: ${formatTarget(found, inputs.cloud)}`);
            const projectId = found?.id ?? recorded;
            return {
                failures: found === undefined ? [] : checkProject(inputs, recorded, found),
                inputs: { ...properties, ...(projectId !== undefined && { projectId }) },
            };
        },

        diff: (before, after) => diffProperties(before, after, ["cloud"]),
        create: (inputs) => Promise.resolve(createState(inputs)),
        update: (_id, _before, after) => Promise.resolve(createState(after)),
    };
}
