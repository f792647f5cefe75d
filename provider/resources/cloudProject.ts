/**
 * The OpenStack project that the site's machines are in. Its id and region are recorded at the first run with credentials; a run in
 * another project or region is refused, because it would take all machines for lost.
 */
import { CloudUnreachable } from "../../clients/openstack/api";
import type { CloudProject, OpenStack } from "../../clients/openstack/client";
import type { CloudRef } from "../../clients/openstack/credentials";
import { firstLine, UserError } from "../../common/errors";
import { omitUndefined } from "../../common/json";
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
    /** The one that the site is deployed in; `check` adds it at the first run. */
    readonly region?: string;
}

const parseInputs = (properties: Properties): Inputs => properties as unknown as Inputs;

function formatTarget({ name, id, region }: CloudProject, { cloud, authUrl = "OS_AUTH_URL" }: CloudRef): string {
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

const checkRegion = ({ project, region, cloud }: Inputs): CheckFailure[] =>
    checkThat(
        !region || !cloud.region || cloud.region === region,
        "",
        `project ${project} is now in the region ${String(cloud.region)}, but the site's machines are in ${String(region)}; nothing was changed\n  fix: set \`region: ${String(region)}\`; for machines in another region, declare a second project`,
    );

export function cloudProjectType(connect: (cloud: CloudRef) => OpenStack): ResourceType {
    const createState = (properties: Properties): State => {
        const { project, projectId = "", region = "" } = parseInputs(properties);
        return { id: `project/${project}`, outputs: { project, projectId, region } };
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
                failures: [...(found === undefined ? [] : checkProject(inputs, recorded, found)), ...checkRegion(inputs)],
                inputs: { ...properties, ...omitUndefined({ projectId, region: inputs.region ?? found?.region }) },
            };
        },

        diff: (before, after) => diffProperties(before, after, ["cloud"]),
        create: (inputs) => Promise.resolve(createState(inputs)),
        update: (_id, _before, after) => Promise.resolve(createState(after)),
    };
}
