/** When the keys on a store are set up again. tests/python36/programs/backup/confinedKeys.test.ts has the real store. */
import { UserError } from "../../../common/errors";
import { backupAccessType } from "../../../provider/resources/backupAccess";
import type { Context } from "../../../provider/resources/resource";
import type { Properties } from "../../../provider/wire";

const hostKeys = ["ssh-ed25519 AAAA"];
const inputs = { name: "lab", location: "ssh://keeper@store.test/srv", connections: [], grants: [{ mode: "write" }] };
const ask = jest.fn();
const log = jest.fn();
const type = backupAccessType(ask);
const contextWith = (outputs?: Properties): Context => ({ urn: "", name: "", outputs, log });
const isDue = (outputs: Properties | undefined): boolean =>
    type.diff(inputs, inputs, contextWith(outputs)).changes.length > 0;

let outputs: Properties;

beforeEach(async () => {
    ask.mockResolvedValue({ isCurrent: false, hostKeys });
    ({ outputs } = await type.create(inputs, false, contextWith()));
    ask.mockClear();
});

test("a refresh finds a store that has lost a key", async () => {
    const refreshed = await type.read("lab", inputs, outputs, contextWith());
    expect([isDue(outputs), isDue(refreshed?.outputs), ask.mock.calls]).toEqual([false, true, [[inputs, true]]]);
});

test("a store that is down stops only its first deployment, and is tried again", async () => {
    ask.mockRejectedValue(new UserError("cannot log in"));
    const updated = await type.update("lab", inputs, inputs, false, contextWith(outputs));
    expect([updated.outputs["hostKeys"], isDue(updated.outputs)]).toEqual([hostKeys, true]);
    expect(log).toHaveBeenCalledWith("warning", expect.stringContaining("cannot log in"));
    const moved = { ...inputs, location: "ssh://keeper@other.test/srv" };
    await expect(type.update("lab", inputs, moved, false, contextWith(outputs))).rejects.toThrow("cannot log in");
});

test("a preview asks no store, and a deletion revokes only a rehearsal's keys", async () => {
    await type.create(inputs, true, contextWith());
    await type.update("lab", inputs, inputs, true, contextWith(outputs));
    await type.delete("lab", inputs, outputs, contextWith());
    await type.delete("lab", { ...inputs, grants: [{ mode: "read" }] }, outputs, contextWith());
    expect(ask.mock.calls).toEqual([[{ ...inputs, grants: [] }, false]]);
});
