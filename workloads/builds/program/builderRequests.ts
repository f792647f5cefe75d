/** Answers the signed requests of builders: `/mirror` for a source, `/tags` before each build of a release, and `/checks` for a pull request to check. */
import * as z from "zod";
import { createRoutes, type HttpContext, parseBody, refuse, type Routes, say } from "../../../programs/service/routes";
import { findSigner, SIGNATURE_HEADER } from "./logins";
import { CHECK_LOGIN, nameSchema } from "./settings";
import { mirrorRequestSchema } from "./sourceMirror";
import type { Store } from "./store";

const claimSchema = z.object({ run: nameSchema, build: nameSchema, task: z.string().optional() });

export function builderRoutes(store: Store): Routes {
    async function readSigned<T>(c: HttpContext, schema: z.ZodType<T>): Promise<T & { readonly isCheck: boolean }> {
        const body = await c.req.text();
        const user = findSigner(store.config.secretsFile, body, c.req.header(SIGNATURE_HEADER) ?? "");
        if (user === undefined) refuse(403, "the signature is wrong");
        return { ...parseBody(schema, body), isCheck: user === CHECK_LOGIN.user };
    }
    return createRoutes()
        .post("/checks", async (c) => {
            const { run, build } = await readSigned(c, claimSchema);
            return c.json({ pull: store.checkers.find((checker) => checker.hasBuild(build))?.claim(build, run) });
        })
        .post("/tags", async (c) => {
            const { run, build, task, isCheck } = await readSigned(c, claimSchema);
            if (isCheck) return say(403, "a check cannot build a tag");
            const follower = store.followers.find((one) => one.build === build);
            if (follower?.isPaused === true) return say(503, "builds of tags are paused; try again later");
            const claim = follower?.claim(run) ?? {};
            const isSpare = claim.tag === undefined && task !== undefined && store.launcher?.isSpare(task) === true;
            return c.json(isSpare ? { isSpare } : claim);
        })
        .post("/mirror", async (c) => {
            const { isCheck, ...request } = await readSigned(c, mirrorRequestSchema);
            // Otherwise a pull request could read any repository with the store's credentials.
            const answer = await store.mirror.answer(request, !isCheck);
            return answer === undefined ? say(202, "not finished; ask again") : c.json(answer);
        });
}
