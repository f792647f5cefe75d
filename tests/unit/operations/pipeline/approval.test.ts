import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { listApprovalReasons } from "../../../../operations/pipeline/approval";
import { locateStack } from "../../../../stack/location";
import { renderProject } from "../../../../stack/projectFile";

const folder = mkdtempSync(join(tmpdir(), "approval-"));
writeFileSync(join(folder, "Pulumi.yaml"), renderProject("site"));
writeFileSync(join(folder, "Pulumi.prod.yaml"), "config:\n  pulumi-mesos:site:\n    apps: [apps]\n");
afterAll(() => rmSync(folder, { recursive: true }));

test.each(["README.md", "apps/web.yaml", "Pulumi.prod.yaml"])(
    "%s needs an approval only if it is no plain file",
    async (file) => {
        const stacks = [locateStack({ stack: "prod", cwd: folder })];
        const text = Buffer.from("id: /web\n");
        const judge = (isPlain: boolean) =>
            listApprovalReasons(folder, stacks, [
                { path: join(folder, file), isPlain, read: () => Promise.resolve([text, text]) },
            ]);
        expect([await judge(true), await judge(false)]).toEqual([
            [],
            [`${file}: it is a link, a submodule or a program`],
        ]);
    },
);
