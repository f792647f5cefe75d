import { parse } from "yaml";
import { exampleAnswers } from "../../../cli/init/answers";
import { hostSystems } from "../../../cli/init/distribution";
import { projectNameFor, renderProject, renderStack } from "../../../cli/init/files";
import { planSite } from "../../../site";
import { parseStack } from "../../../site/load";

const planNew = (answers: Partial<typeof exampleAnswers>) => {
    const { config, issues } = parseStack(renderStack({ name: "new", ...exampleAnswers, ...answers }));
    return { issues, result: planSite(config) };
};

test.each([
    ["the examples", {}],
    ["one host for everything", { masters: ["10.0.0.1"], agents: ["10.0.0.1"] }],
    ["no agents", { agents: [] }],
    ["many agents", { agents: Array.from({ length: 12 }, (_, index) => `10.0.0.${index + 10}`) }],
    ["names, and a key with a space", { masters: ["mesos.example.org"], privateKeyFile: "~/my keys/id" }],
])("a new stack file is valid: %s", (_, answers) => {
    const { issues, result } = planNew(answers);
    expect(issues).toEqual([]);
    expect(result).toMatchObject({ plan: { cluster: "new" } });
});

test("a new stack file has no warnings", () => {
    expect(planNew({}).result).toMatchObject({ plan: { warnings: [] } });
});

test.each(hostSystems.filter((system) => system !== "other"))(
    "hosts with %s get clusterd from its signed repository",
    (system) => {
        const repository = expect.stringMatching(/^deb http:\/\/rpm\.aventer\.biz\//) as string;
        const key = expect.stringMatching(/^https:/) as string;
        expect(planNew({ system }).result).toMatchObject({
            site: { distribution: { flavour: "clusterd", repository, key } },
        });
    },
);

test("the project's name follows from its folder", () => {
    expect(projectNameFor("/home/me/our mesos (new)")).toBe("our-mesos-new-");
    expect(parse(renderProject("site"))).toMatchObject({
        name: "site",
        main: "node_modules/pulumi-mesos/bin/index.js",
        plugins: { providers: [{ name: "mesos", path: "node_modules/pulumi-mesos/bin/plugin" }] },
    });
});
