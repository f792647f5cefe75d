/** `init --from-hosts`: the stack file of a cluster that already runs. */
import pLimit from "p-limit";
import { Document, isScalar, visit } from "yaml";
import { openSsh } from "../../clients/ssh/ssh";
import { UserError } from "../../common/errors";
import { runOnHost } from "../../provider/host/library";
import { proposeSite, type SurveyedHost } from "../../site/takeover/proposal";
import type { SiteAnswers } from "./answers";
import { stackHeader } from "./files";

const MAX_CONNECTIONS = 16;

const survey = {
    modules: ["host_survey"],
    code: 'print(json.dumps({"name": socket.gethostname(), "cgroup": inspect({})["cgroup"], "servers": find_servers()}))',
    step: "read what runs",
    timeoutSec: 60,
} as const;

/** @throws {UserError} with every host that cannot be read */
export async function surveyHosts({
    masters,
    agents,
    user,
    privateKeyFile,
    knownHostsFile,
}: SiteAnswers): Promise<SurveyedHost[]> {
    const limit = pLimit(MAX_CONNECTIONS);
    const results = await Promise.allSettled(
        [...new Set([...masters, ...agents])].map(async (address) => {
            const connection = { address, user, privateKeyFile, knownHostsFile };
            const found = await limit(() => runOnHost(openSsh, address, connection, survey));
            return { ...(found as SurveyedHost), address };
        }),
    );
    const errors = results.flatMap((result) =>
        result.status === "rejected" ? [(result.reason as Error).message] : [],
    );
    if (errors.length > 0) throw new UserError(errors.join("\n"));
    return results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
}

/** In the form in which Pulumi writes a stack file, with the notes as comments. */
export function renderProposal(
    { name, user, privateKeyFile, knownHostsFile }: SiteAnswers,
    hosts: readonly SurveyedHost[],
): string {
    const { site, notes } = proposeSite(hosts);
    const config = { "pulumi-mesos:site": { cluster: name, ssh: { user, privateKeyFile, knownHostsFile }, ...site } };
    const document = new Document({ config }, { aliasDuplicateObjects: false, version: "1.1" });
    visit(document, {
        Seq(_, list) {
            list.flow = true;
        },
        Map(_, map) {
            map.flow = map.items.every(({ value }) => isScalar(value));
        },
    });
    const comments = ["Read from the running hosts. docs/takeover.md has the steps of a takeover.", ...notes].map(
        (line) => `# ${line}\n`,
    );
    return (
        stackHeader +
        comments.join("") +
        document.toString({ lineWidth: 0, flowCollectionPadding: false, directives: false })
    );
}
