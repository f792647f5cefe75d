/** One task as an app, a pod or a job, and mistakes that all three can have. */
import { changed, type Tree } from "../unit/site/sites";

export type Kind = "app" | "pod" | "job";
export const kinds: Kind[] = ["app", "pod", "job"];
const copy = (tree: object): Tree => JSON.parse(JSON.stringify(tree)) as Tree;

export const siteForTasks = (changes: Tree = {}): Tree =>
    changed({
        frameworks: {
            marathon: { roles: ["services"], users: ["www"] },
            metronome: { roles: ["jobs"], users: ["www"] },
        },
        marathon: { members: ["bm1"], features: ["secrets"] },
        metronome: { members: ["bm2"] },
        loadBalancer: { hosts: ["bm3"] },
        "pools work imageProviders": ["docker"],
        ...changes,
    });

/** The same task in the fields of each kind. */
export function declare(kind: Kind, task: Tree): Tree {
    const {
        cmd = "serve",
        mem = 32,
        image = "web:1",
        gpus,
        env,
        secrets,
        user,
        labels,
        uri,
        grace,
        instances,
        upgrade,
    } = task;
    const resources = { cpus: 0.1, mem, disk: 0, gpus };
    const artifacts = uri === undefined ? [] : [{ uri }];
    const rules = (task["constraints"] ?? []) as string[][];
    const run = { cmd, ...resources, env, secrets, user, taskKillGracePeriodSeconds: grace };
    const listRules = (key: string) => rules.map(([field, operator, value]) => ({ [key]: field, operator, value }));
    if (kind === "app") {
        const container = { type: "MESOS", docker: { image } };
        return copy({
            id: "/a",
            ...run,
            container,
            labels,
            fetch: artifacts,
            constraints: rules,
            instances,
            upgradeStrategy: upgrade,
        });
    }
    if (kind === "job") {
        const placement = { constraints: listRules("attribute") };
        return copy({ id: "a", labels, run: { ...run, artifacts, placement, ucr: { image: { id: image } } } });
    }
    const container = {
        name: "a",
        exec: { command: { shell: cmd } },
        image: { kind: "DOCKER", id: image },
        resources,
        user,
        artifacts,
    };
    return copy({
        id: "/a",
        labels,
        secrets,
        containers: [{ ...container, environment: env, lifecycle: { killGracePeriodSeconds: grace } }],
        scaling: { kind: "fixed", instances },
        scheduling: { upgrade, placement: { constraints: listRules("fieldName") } },
    });
}

const secrets = { db: { source: "shop/db" } };

/** Fields of a task, and the code of the error or warning that they cause. */
export const mistakes: [Tree, RegExp][] = [
    [{ cmd: "  " }, /COMMAND_BLANK/],
    [{ cmd: "serve\u00A0--port 1" }, /FILE_TEXT/],
    [{ cmd: "curl db.thisdcos.directory" }, /DCOS_ONLY/],
    [{ mem: 2 }, /MEM_SMALL|RANGE/],
    [{ mem: 1e6 }, /FIT/],
    [{ image: "Web:1" }, /IMAGE/],
    [{ user: "alice" }, /RIGHTS/],
    [{ env: { "A B": "c" } }, /ENV_NAME/],
    [{ env: { A: "<TAG>" } }, /PLACEHOLDER/],
    [{ env: { A: { secret: "db" } } }, /SECRET_UNDEFINED/],
    [{ env: { A: { secret: "db" } }, secrets }, /SECRET_NO_PLUGIN/],
    [{ secrets }, /SECRET_UNUSED/],
    [{ uri: "$HOME/a.tgz" }, /TEMPLATE/],
    [{ uri: "http://files.test/a b" }, /URI/],
    [{ grace: 0 }, /KILL_GRACE/],
    [{ labels: { HAPROXY_GROUP: "EXTERNAL" } }, /PORT_NOT_SERVED|LABEL_IGNORED/],
    [{ constraints: [["rack", "LIKE", "("]] }, /CONSTRAINT/],
    [{ constraints: [["rack", "IS", "a"]] }, /FIT/],
    [{ constraints: [["hostname", "GROUP_BY"]] }, /GROUP_BY_GUESS|JOB_NOT_ALLOWED/],
];
