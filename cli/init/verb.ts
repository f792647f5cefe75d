import { Option } from "@commander-js/extra-typings";
import { type OptionsOf, Verb } from "../verb";
import { exampleAnswers } from "./answers";
import { DEFAULT_SYSTEM, hostSystems } from "./distribution";

const declareInit = () =>
    new Verb("init", {
        summary: "create the files of a new site",
        description:
            "Creates the stack file Pulumi.NAME.yaml, and the files that all sites in a folder share: Pulumi.yaml, apps/, jobs/, .gitignore, package.json, .npmrc if the package comes from Git or a URL, and .vscode/settings.json with the schema of apps and jobs. The key that decrypts the backups goes to ~/.config/pulumi-mesos/keys. Existing files are not changed, but with --language typescript, package.json gets the entries that it lacks. In a terminal, the command prompts for values that were not given as options. It connects to the hosts of --masters and --agents to show their SSH host keys, unless --host-keys is given, and to read their operating system, unless --system is given. It changes nothing on the hosts.",
        exitStatuses: {
            0: "success",
            2: "wrong usage, or the stack file or the program already exists",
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
        .option("--key <FILE>", `the private key for SSH; default: ${exampleAnswers.privateKeyFile}`)
        .option(
            "--host-keys <FILE>",
            "a known_hosts file that has the keys of these hosts; default: the files that ssh uses",
        )
        .option(
            "--backups <LOCATION>",
            "where backups go: ssh://USER@HOST/FOLDER, to which the hosts also save their data every day; a folder of this machine; or none; default: backups",
        )
        .option(
            "--from-hosts",
            "read ZooKeeper, masters and agents that already run on the hosts, and declare them as they are",
        )
        .addOption(
            new Option(
                "--cloud <NAME>",
                "declare virtual machines in this cloud: a pool, and the masters unless --masters is given; to log in, give a name from clouds.yaml, or `envvars` for a sourced openrc file",
            ).conflicts("fromHosts"),
        )
        .option(
            "--network <NAME>",
            "an existing network for the virtual machines; default: the only one, or a new one for a site without registered hosts",
        )
        .option(
            "--image <NAME>",
            "the image of the virtual machines; default: the newest whose name matches --system, preferably a public one",
        )
        .option("--flavor <NAME>", "the flavor of the virtual machines; default: the smallest with 2 CPUs and 4 GiB")
        .option("--admins <LIST>", "the networks that may reach the virtual machines over SSH, such as 10.1.2.0/24")
        .addOption(
            new Option(
                "--apps-of <STACK>",
                "create a stack without hosts, for a team's apps; they run on the Marathon of STACK, a site in the same project",
            ).conflicts(["masters", "agents", "system", "user", "key", "hostKeys", "backups", "fromHosts", "cloud"]),
        )
        .option(
            "--reader <NAME>",
            "with --apps-of, the entry of the site's `readers` that the team logs in as; default: the one named like the stack, if there is one",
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
