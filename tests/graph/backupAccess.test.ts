/** The smallest `backup` with an SSH store, with Pulumi's mocks. */
import { deriveSecret } from "../../common/derivedSecret";
import { formatPrivateKey, formatPublicKey } from "../../common/formats/sshKey";
import { register, siteOf } from "./register";

test("the store allows each host's key before the host gets it, with the store's own host keys", async () => {
    const data = { notes: { path: "/srv/notes", hosts: ["bm4"] } };
    const backup = { recipients: [`age1${"q".repeat(58)}`], to: "ssh://keeper@store.test:2222/srv", data };
    const all = await register({ ...siteOf("lab/Pulumi.lab.yaml"), backup });
    const [access, host] = ["backup-access", "data-backup-bm4"].map((name) => all.find((one) => one.name === name));
    const seed = deriveSecret("value-of-backup-keys", "write /srv/restic/lab/notes bm4");
    expect(access?.inputs).toMatchObject({
        connections: [{ address: "store.test", user: "keeper", port: 2222 }],
        grants: [{ mode: "site" }, { mode: "write", owner: "bm4", key: formatPublicKey(seed) }],
    });
    expect(host?.options.dependsOn).toContain("backup-access");
    expect(host?.inputs["files"]).toMatchObject({
        "/etc/pulumi-mesos/data-backup/notes.id": { content: `${formatPrivateKey(seed)}\n`, mode: "0600" },
        "/etc/pulumi-mesos/data-backup/notes.known_hosts": { content: "[store.test]:2222 ssh-ed25519 AAAA\n" },
    });
});
