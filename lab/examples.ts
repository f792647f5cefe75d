/** The examples that the lab runs, and what it tells the user about each. Names and addresses are those of the default lab. */

export interface Example {
    /** Titles and URLs. */
    readonly pages: readonly (readonly [string, string])[];
    /** Things to try: what, and the commands. */
    readonly tries: readonly (readonly [string, ...string[]])[];
    /** Set for a Pulumi project of its own: the hosts that it needs beside the lab's site. */
    readonly ownHosts?: readonly string[];
    /** Examples that it builds on. */
    readonly after?: readonly string[];
}

/** A new lab starts with these. */
export const FIRST_EXAMPLES = ["services", "production"];

export const WORK_FOLDER = "lab-work";

export const examples: Readonly<Record<string, Example>> = {
    services: {
        pages: [["web app", "http://10.213.0.13:10000/"]],
        tries: [
            [`Change the greeting in ${WORK_FOLDER}/services/apps/web.yaml, and roll it out`, "up -s lab"],
            ["Run the scheduled job now", "run -s lab disk-report --wait"],
        ],
    },
    production: {
        pages: [["production", "http://10.213.0.16:9180/"]],
        tries: [["Cut an agent's power, and watch the work go on", "lab host power-cut bm4", "status -s lab --watch"]],
    },
    validation: {
        pages: [["validation", "http://10.213.0.16:9181/"]],
        tries: [["See how the validation is doing", "why -s lab pass1"]],
    },
    pythia: {
        pages: [
            ["Pythia's production", "http://10.213.0.16:9182/"],
            ["its validation", "http://10.213.0.16:9183/"],
        ],
        tries: [
            ["Wait for the verdict", "run -s lab tune --wait"],
            [
                "Fetch the plot from the validation's page, with the token from",
                "stack output -s lab --show-secrets workloads",
            ],
            [
                `Change the tune in ${WORK_FOLDER}/pythia/minbias.cmnd to cause a negative verdict, and apply the change`,
                "up -s lab",
            ],
        ],
    },
    builds: {
        pages: [["build store", "http://10.213.0.16:8731/"]],
        tries: [["Run the nightly build now", "build -s lab daily.lab"]],
    },
    release: {
        after: ["builds", "validation"],
        pages: [
            ["build store", "http://10.213.0.16:8731/"],
            ["validation of the release", "http://10.213.0.16:9184/"],
        ],
        tries: [
            ["Watch the tag v1 become the latest run", "build -s lab tagged --list"],
            ["Push a tag that changes the physics, and list the runs again", "ssh -s lab bm6 push-tag v2 300"],
            [
                "Accept the difference, or withdraw the run",
                "build -s lab tagged --accept RUN",
                "build -s lab tagged --withdraw RUN",
            ],
        ],
    },
    analysis: {
        pages: [["JupyterLab", "http://alice.lab.test/"]],
        tries: [
            [
                'Add "10.213.0.13 alice.lab.test" to /etc/hosts, and log in to JupyterLab with the token from',
                "stack output -s lab --show-secrets workloads",
            ],
        ],
    },
    dds: {
        pages: [["DDS sessions", "http://10.213.0.16:9098/"]],
        tries: [["List the session's agents", "tasks -s lab --kind framework dds"]],
    },
    monitoring: {
        pages: [["Prometheus", "http://10.213.0.12:9090/"]],
        tries: [
            [
                "Stop a master, and wait for the alert",
                "ssh -s lab bm3 systemctl stop mesos-master",
                "status -s lab --watch",
            ],
        ],
    },
    components: {
        ownHosts: ["bm7", "bm8"],
        pages: [],
        tries: [["See the second site", `status -C ${WORK_FOLDER}/components`]],
    },
    program: {
        ownHosts: ["bm9"],
        pages: [],
        tries: [[`Change ${WORK_FOLDER}/program/index.ts, and apply it`, `up -C ${WORK_FOLDER}/program`]],
    },
    yaml: {
        ownHosts: [],
        after: ["services"],
        pages: [],
        tries: [["List the program's app", "tasks -s lab /shop/web"]],
    },
};

/** What the lab prints last. @param standIns titles of the servers that are not the real ones */
export function describeExamples(shown: readonly Example[], standIns: readonly string[]): string {
    const pages = shown.flatMap((example) => example.pages);
    const width = Math.max(0, ...pages.map(([title]) => title.length));
    const tries = shown
        .flatMap((example) => example.tries)
        .flatMap(([text, ...commands], index) => [
            `  ${index + 1}. ${text}:`,
            ...commands.map((command) => `       npx pulumi-mesos ${command}`),
        ]);
    const sections = [
        ["Pages:", ...pages.map(([title, url]) => `  ${title.padEnd(width)}  ${url}`)],
        ["Things to try:", ...tries],
    ].filter((lines) => lines.length > 1);
    if (standIns.length > 0)
        sections.push([
            `The lab has stand-ins for ${new Intl.ListFormat("en-GB").format(standIns)}. docs/tested.md says what else is not the real thing.`,
        ]);
    return sections.map((lines) => `${lines.join("\n")}\n\n`).join("");
}
