/** Passwords from the stack's configuration, through the whole program. */
import { register, siteOf } from "./register";

const site = siteOf("lab/Pulumi.lab.yaml");

test("a ZooKeeper password with @ gets the launcher that masks all of it", async () => {
    const all = await register(site, { "pulumi-mesos:zookeeper-digest": "a@b" });
    for (const name of ["master-bm1", "agent-bm4"])
        expect(JSON.stringify(all.find((resource) => resource.name === name))).toContain(":[^/]+@");
});

test("a password that Mesos cannot take is refused", async () => {
    await expect(register(site, { "pulumi-mesos:zookeeper-digest": "a/b" })).rejects.toThrow('contains "/"');
});
