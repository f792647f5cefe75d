/** The fake servers as a process of their own: prints their addresses as JSON and serves until it is ended. */
import { FakeMarathon } from "./marathon";
import { FakeMaster } from "./master";
import { FakeMetronome } from "./metronome";

async function main(): Promise<void> {
    const role = process.argv[2];
    const options = role ? { facts: { role, features: [], hasPrincipal: true } } : {};
    const [marathon, metronome, master] = [
        new FakeMarathon(options),
        new FakeMetronome(process.argv[3]),
        await FakeMaster.start(),
    ];
    master.mesos.operator = { principal: "tests", secret: "secret" };
    const addresses = {
        marathon: await marathon.start(),
        metronome: await metronome.start(),
        master: `http://${master.address}`,
    };
    process.stdout.write(`${JSON.stringify(addresses)}\n`);
    // Ends with the test that started it, however that ends.
    process.stdin.resume();
    process.stdin.on("end", () => process.exit(0));
}

void main();
