import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { register } from "./register";

jest.setTimeout(120_000);
const folder = mkdtempSync(join(tmpdir(), "inventory-"));
const path = join(folder, "hosts.ini");
const site = { cluster: "test", distribution: { kind: "installed" }, zookeeper: { members: { m1: 1 } } };
const listed = { ...site, hostFiles: [{ kind: "ansible", path }], masters: { members: ["@masters"] } };

// A single master is a warning.
beforeAll(() => jest.spyOn(console, "warn").mockImplementation());
afterAll(() => rmSync(folder, { recursive: true }));

test("moving hosts to an inventory changes no resource", async () => {
    writeFileSync(path, "[masters]\nm1 ansible_host=192.0.2.1\n");
    const hosts = { m1: { kind: "bareMetal", address: "192.0.2.1" } };
    const before = await register({ ...site, hosts, masters: { members: ["m1"] } });
    expect(new Set(await register(listed))).toEqual(new Set(before));
});

test("the program's errors name the inventory's line", async () => {
    writeFileSync(path, "[masters]\nm1 ansible_host=192.0.2.300\n");
    await expect(register(listed)).rejects.toThrow(`${path}:2\nerror ADDRESS_UNUSABLE`);
});
