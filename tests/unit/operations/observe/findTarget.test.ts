import { UsageError } from "../../../../common/errors";
import { findTarget, type Target, unknownTarget } from "../../../../operations/observe/findTarget";

const targets: readonly Target[] = [
    { kind: "app", name: "/shop/web" },
    { kind: "app", name: "/shop/database" },
    { kind: "app", name: "/blog/frontend" },
    { kind: "pod", name: "/nightly" },
    { kind: "job", name: "nightly" },
    { kind: "host", name: "bm4", aliases: ["10.0.0.4", "bm4.example.org"] },
    { kind: "framework", name: "Work Queue", aliases: ["workqueue"] },
];

test.each<[string, string]>([
    ["/shop/web", "/shop/web"],
    ["shop/web", "/shop/web"],
    ["web", "/shop/web"],
    ["front", "/blog/frontend"],
    ["BM4", "bm4"],
    ["10.0.0.4", "bm4"],
    ["workqueue", "Work Queue"],
    ["work queue", "Work Queue"],
])("%s is %s", (query, name) => {
    expect(findTarget(query, targets)?.name).toBe(name);
});

test("a name of several things is refused with all of them", () => {
    expect(() => findTarget("nightly", targets)).toThrow(
        new UsageError('"nightly" matches job nightly, pod /nightly: give the whole name, or --kind'),
    );
    expect(() => findTarget("shop", targets)).toThrow(/^"shop" matches app \/shop\/database, app \/shop\/web: give/);
});

test("an unknown name gets a suggestion, or the names that there are", () => {
    expect(findTarget("wbe", targets)).toBeUndefined();
    expect(unknownTarget("/shop/databse", targets).message).toContain("did you mean app /shop/database?");
    expect(unknownTarget("databse", targets).message).toContain("did you mean app /shop/database?");
    expect(unknownTarget("something", targets).message).toMatch(
        /there are app \/blog\/frontend, .* framework Work Queue/,
    );
});
