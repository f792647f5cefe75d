/** Answers the signed requests of builders: `/mirror` for a source, `/tags` before each build of a release, and `/checks` for a pull request to check. */
import * as z from "zod";
import type { Answer, HttpRequest } from "../../../programs/service/httpServer";
import { findSigner, SIGNATURE_HEADER } from "./logins";
import { CHECK_LOGIN, nameSchema } from "./settings";
import { mirrorRequestSchema } from "./sourceMirror";
import type { Store } from "./store";

const claimSchema = z.object({ run: nameSchema, build: nameSchema, task: z.string().optional() });

const toAnswer = (value: object): Answer => [200, "application/json", JSON.stringify(value)];

export const isBuilderRequest = ({ method, path }: HttpRequest): boolean =>
    method === "POST" && ["/mirror", "/checks", "/tags"].includes(path);

export async function answerBuilder({ path, headers, readBody }: HttpRequest, store: Store): Promise<Answer> {
    const body = await readBody();
    const user = findSigner(store.secretsFile, body, String(headers[SIGNATURE_HEADER]));
    if (user === undefined) return [403, "text/plain", "the signature is wrong\n"];
    if (path === "/checks") {
        const { run, build } = claimSchema.parse(JSON.parse(body));
        return toAnswer({ pull: store.checkers.find((checker) => checker.hasBuild(build))?.claim(build, run) });
    }
    if (path === "/tags") {
        if (user === CHECK_LOGIN.user) return [403, "text/plain", "a check cannot build a tag\n"];
        const { run, build, task } = claimSchema.parse(JSON.parse(body));
        const follower = store.followers.find((one) => one.build === build);
        if (follower?.isPaused === true) return [503, "text/plain", "no tag is built at present; ask again\n"];
        const claim = follower?.claim(run) ?? {};
        const isSpare = claim.tag === undefined && task !== undefined && store.launcher?.isSpare(task) === true;
        return toAnswer(isSpare ? { isSpare } : claim);
    }
    // Otherwise a pull request could read any repository with the store's credentials.
    const answer = await store.mirror.answer(mirrorRequestSchema.parse(JSON.parse(body)), user !== CHECK_LOGIN.user);
    return answer === undefined ? [202, "text/plain", "not finished; ask again\n"] : toAnswer(answer);
}
