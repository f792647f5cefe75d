/** Comments on a server that behaves as GitHub and GitLab do: pages, permissions and temporary failures. */
import { RequestError } from "../../../../clients/forge/request";
import {
    openGithubThread,
    openGitlabThread,
    putComment,
    truncatePage,
} from "../../../../operations/report/commentThread";
import { defaultMaxBytes } from "../../../../operations/report/pageSize";
import { commentMark } from "../../../../operations/report/reportPage";
import { FakeForge } from "../../../fakes/forge";

let forge: FakeForge;
let url: string;

beforeEach(async () => {
    forge = new FakeForge();
    url = await forge.start();
});
afterEach(() => forge.stop());

const threads = {
    GitHub: () => openGithubThread({ url, token: "t0ken", pauseMs: 1 }, "site/mesos", "7"),
    GitLab: () => openGitlabThread({ url, token: "t0ken", pauseMs: 1 }, "site/mesos", "7"),
};
const mark = commentMark("prod");

describe.each(Object.entries(threads))("%s", (_, openThread) => {
    test("the first page is created, the next ones edit it; each stack has its own", async () => {
        expect(await putComment(openThread(), mark, `${mark}\none`)).toBe("made");
        expect(await putComment(openThread(), mark, `${mark}\ntwo`)).toBe("edited");
        const lab = commentMark("lab");
        expect(await putComment(openThread(), lab, `${lab}\nthree`)).toBe("made");
        expect(forge.kept.map(({ body }) => body)).toEqual([`${mark}\ntwo`, `${lab}\nthree`]);
    });

    test("the comment is found behind hundreds of others", async () => {
        forge.kept = Array.from({ length: 250 }, (_value, i) => ({ id: i + 1, body: `talk ${i}`, owner: "somebody" }));
        forge.kept.push({ id: 251, body: `${mark}\nold`, owner: "pipeline" });
        expect(await putComment(openThread(), mark, `${mark}\nnew`)).toBe("edited");
        expect(forge.kept).toHaveLength(251);
    });

    test("a copy by somebody else is left alone", async () => {
        forge.kept = [{ id: 1, body: `${mark}\ncopied`, owner: "somebody" }];
        expect(await putComment(openThread(), mark, `${mark}\nown`)).toBe("made");
        expect(await putComment(openThread(), mark, `${mark}\nnew`)).toBe("edited");
        expect(forge.kept.map(({ body }) => body)).toEqual([`${mark}\ncopied`, `${mark}\nnew`]);
    });

    test("temporary failures are retried; a refused token is not, and is not shown", async () => {
        forge.kept = [{ id: 1, body: mark, owner: "pipeline" }];
        forge.troubles = 2;
        expect(await putComment(openThread(), mark, `${mark}\nx`)).toBe("edited");
        forge.token = "another";
        forge.asked = [];
        const refused = putComment(openThread(), mark, mark);
        await expect(refused).rejects.toThrow(/HTTP 401/);
        await expect(refused).rejects.not.toThrow(/t0ken/);
        expect(forge.asked).toHaveLength(1);
    });

    test("the longest page is accepted", async () => {
        await putComment(openThread(), mark, `${mark}\n${"x".repeat(defaultMaxBytes - mark.length - 1)}`);
        expect(forge.kept[0]?.body).toHaveLength(defaultMaxBytes);
    });

    test("a comment that may exist is not created again", async () => {
        await expect(
            putComment(
                {
                    ...openThread(),
                    listOwn: () => Promise.resolve([]),
                    create: (body) => ((forge.troubles = 1), openThread().create(body)),
                },
                mark,
                mark,
            ),
        ).rejects.toThrow(RequestError);
        expect(forge.asked.filter((line) => line.startsWith("POST"))).toHaveLength(1);
    });
});

test("on GitHub, a person's token edits that person's comment", async () => {
    forge.login = "robot";
    expect(await putComment(threads.GitHub(), mark, mark)).toBe("made");
    expect(await putComment(threads.GitHub(), mark, mark)).toBe("edited");
});

test("on GitLab, the comment is found behind a short page and an empty one", async () => {
    forge.kept = Array.from({ length: 200 }, (_, i) => ({
        id: i + 1,
        body: "talk",
        owner: "somebody",
        isHidden: i > 0,
    }));
    forge.kept.push({ id: 201, body: mark, owner: "pipeline" });
    expect(await putComment(threads.GitLab(), mark, mark)).toBe("edited");
});

test("a page that is too long is cut between lines", () => {
    const text = Array.from({ length: 100 }, () => "ääää").join("\n");
    const short = truncatePage(text, 200);
    expect(Buffer.byteLength(short)).toBeLessThanOrEqual(200);
    expect(short).toMatch(/^(ääää\n)+\n_Cut off/);
    expect(truncatePage("short", 200)).toBe("short");
});
