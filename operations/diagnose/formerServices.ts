/** A host that has returned may still have services that the site has given up there. Only the state knows them. */
import type { Ssh } from "../../clients/ssh/ssh";
import type { OpenSite } from "../observe/connect";
import { formerHostProblems, readFormerHosts } from "../observe/status/formerHosts";
import type { Answer } from "./answer";
import { isAboutHost } from "./machines";

/** Adds the problem that `status` reports for such a host. */
export async function addFormerServices(answer: Answer, { resources }: OpenSite, ssh: Ssh): Promise<Answer> {
    if (!isAboutHost(answer) || answer.reasons.some(({ code }) => code === "host")) return answer;
    const problems = formerHostProblems(await readFormerHosts(resources, ssh, answer.name));
    if (problems.length === 0) return answer;
    const reasons = [...answer.reasons, ...problems.map(({ code, text, fix }) => ({ code, text: `${text}.`, fix }))];
    const summary =
        answer.state === "asDeclared"
            ? `Host ${answer.name} has services that are no longer declared.`
            : answer.summary;
    return { ...answer, state: "wrong", summary, reasons };
}
