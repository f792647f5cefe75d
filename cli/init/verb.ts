import { Option } from "@commander-js/extra-typings";
import { type OptionsOf, Verb } from "../verb";
import { exampleAnswers } from "./answers";
import { DEFAULT_SYSTEM, hostSystems } from "./distribution";

const declareInit = () =>
    new Verb("init", {
        summary: "create the files of a new site",
        description:
            "Creates the stack file Pulumi.NAME.yaml, and the files that all sites in a folder share: Pulumi.yaml, apps/, jobs/, .gitignore, package.json, .npmrc if the package comes from Git or a URL, and .vscode/settings.json with the schema of apps and jobs. The key that opens the backups goes to ~/.config/pulumi-mesos/keys. Existing files are not changed, but with --language typescript, package.json gets the entries that it lacks. In a terminal it asks for what no option gives. It connects to the hosts of --masters and --agents to show their SSH host keys, unless --host-keys is given, and to read their operating system, unless --system is given. It changes nothing on them.",
        exitStatuses: {
            0: "success",
            2: "wrong usage, or the stack file or the program exists",
            3: "the hosts or the cloud could not be read, or a file could not be written",
        },
    })
        .argument("[NAME]", "the name of the site and its stack; without one, only the shared files are created")
        .addOption(
            new Option(
                "--language <NAME>",
                "create a new project in which the program index.ts declares the site from components, with a unit test; default: the stack file declares it",
            )
                .choices(["typescript"] as const)
                .conflicts("appsOf"),
        )
        .option("--masters <LIST>", "addresses of 1, 3 or 5 hosts for ZooKeeper and the masters, separated by commas")
        .option("--agents <LIST>", "addresses of the agents' hosts")
        .addOption(
            new Option(
                "--system <NAME>",
                `the hosts' operating system, which selects clusterd's package repository; default: what each host reports, or else ${DEFAULT_SYSTEM}`,
            ).choices(hostSystems),
        )
        .option("--user <NAME>", `the user for SSH; default: ${exampleAnswers.user}`)
        .option("--key <FILE>", `its private key; default: ${exampleAnswers.privateKeyFile}`)
        .option(
            "--host-keys <FILE>",
            "a known_hosts file that has the keys of these hosts; default: those that ssh uses",
        )
        .option(
            "--backups <LOCATION>",
            "where backups go: ssh://USER@HOST/FOLDER, to which the hosts also save their data every day; a folder of this machine; or none; default: backups",
        )
        .option(
            "--from-hosts",
            "read ZooKeeper, masters and agents that already run there, and declare them as they are",
        )
        .addOption(
            new Option(
                "--cloud <NAME>",
                "log in to this cloud of clouds.yaml, or with `envvars` to that of a sourced openrc file, and declare virtual machines there: a pool, and the masters unless --masters is given",
            ).conflicts("fromHosts"),
        )
        .option(
            "--network <NAME>",
            "their existing network; default: the only one, or a new one for a site without registered hosts",
        )
        .option(
            "--image <NAME>",
            "their image; default: the newest that is named like --system, preferably a public one",
        )
        .option("--flavor <NAME>", "their flavor; default: the smallest with 2 CPUs and 4 GiB")
        .option("--admins <LIST>", "the networks that may reach them with SSH, such as 10.1.2.0/24")
        .addOption(
            new Option(
                "--apps-of <STACK>",
                "create a stack without hosts, for a team's apps on the Marathon of this site in the same project",
            ).conflicts(["masters", "agents", "system", "user", "key", "hostKeys", "backups", "fromHosts", "cloud"]),
        )
        .option(
            "--reader <NAME>",
            "with --apps-of, the one of the site's readers that the team logs in as; default: the one named like the stack, if there is one",
        )
        .addOption(
            new Option(
                "--ci <FORGE>",
                "also create pipelines that check, preview and deploy changes, and audit the site every night",
            ).choices(["github", "gitlab"] as const),
        )
        .option("-C, --cwd <DIR>", "the folder of the project; default: the current one");

export type InitOptions = OptionsOf<typeof declareInit>;

export const initVerb = () =>
    declareInit().action(async (name, options) => {
        const { initSite } = await import("./command");
        await initSite(name, options);
    });
