import { type EngineArguments, readArguments } from "../../../../stack/engine/arguments";

test.each<[string, Partial<EngineArguments>]>([
    ["preview -s lab", { command: "preview", stack: "lab", words: [] }],
    ["-s up -C /x preview", { command: "preview", stack: "up", cwd: "/x" }],
    ["--color never up", { command: "up", stack: undefined }],
    ["--help", { command: "" }],
    ["up --stack=a --cwd=/x", { stack: "a", cwd: "/x" }],
    ["up -sa -C=/x", { stack: "a", cwd: "/x" }],
    ["up -ys a", { stack: "a", words: [] }],
    ["up -s a -s b", { stack: "b" }],
    ["up -mchanges --stack-trace", { stack: undefined }],
    ["config set opt -- -s x", { stack: undefined, words: ["set", "opt", "-s", "x"], options: [] }],
])("pulumi %s", (line, expected) => {
    expect(readArguments(line.split(" "))).toMatchObject(expected);
});
