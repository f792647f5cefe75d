// Previews a site inline with the Automation API. Run it in a project that has the package, with Pulumi on the PATH.
const { LocalWorkspace } = require("@pulumi/pulumi/automation");
const mesos = require("pulumi-mesos");

async function program() {
    const site = new mesos.ComponentSite("inline", { distribution: { kind: "installed" } });
    const hosts = [new mesos.BareMetalHost("m1", { address: "192.0.2.1" })];
    new mesos.ZooKeeperEnsemble("zookeeper", { site, hosts });
    new mesos.MesosMasters("masters", { site, hosts });
}

async function preview() {
    const providers = [{ name: "mesos", path: `${process.cwd()}/node_modules/pulumi-mesos/bin/plugin` }];
    const projectSettings = { name: "inline", runtime: "nodejs", plugins: { providers } };
    const stack = await LocalWorkspace.createStack(
        { projectName: "inline", stackName: "a", program },
        { projectSettings },
    );
    console.log((await stack.preview()).stdout);
}

void preview();
