/** The resources of `frontPage`. */
import { releaseSite } from "../support/releaseSite";
import { register } from "./register";

test("the front page waits for the masters, which must know its principal", async () => {
    const all = await register(releaseSite());
    expect(all.find(({ name }) => name === "front-page-bm3")?.options.dependsOn).toContain("master-bm1");
});
