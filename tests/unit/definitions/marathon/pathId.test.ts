import { checkApp, plainMarathon } from "../../../../definitions/marathon";

const isRefused = (id: string): boolean =>
    checkApp({ id, cmd: "serve" }, plainMarathon).some(({ code }) => code === "APP_PATTERN");

test.each(["web", "/shop/web-1", "shop/a--b/", "/shop.example/web", "../web", "./web"])("%s is an id", (id) => {
    expect(isRefused(id)).toBe(false);
});

test.each(["/Shop", "/shop//web", "/-web", "/web-", "/web-/a", "/a-.b", "/a.-b", "/web_1"])("%s is no id", (id) => {
    expect(isRefused(id)).toBe(true);
});

test("a long id with a mistake at its end is refused without delay", () => {
    expect(isRefused(`${"/production/frontendservice".repeat(20)}_v2`)).toBe(true);
});
