/** As much of Pulumi Cloud as the commands for state and configuration need. It has one stack, whose key ends with it. */
import { randomUUID } from "node:crypto";
import { createServer, type Server } from "node:http";
import { buffer } from "node:stream/consumers";
import { gunzipSync } from "node:zlib";

interface RequestBody {
    readonly plaintext?: string;
    readonly ciphertext?: string;
    readonly ciphertexts?: readonly string[];
}

type Answer = readonly [status: number, body: object];

const failure = (code: number, message: string): Answer => [code, { code, message }];

class CloudStack {
    private readonly plaintexts = new Map<string, string | undefined>();
    private state: object = { version: 3, deployment: {} };

    public answer(action: string, body: RequestBody): Answer {
        if (action === "export") return [200, this.state];
        if (action === "import") this.state = body;
        if (action === "encrypt") {
            const ciphertext = btoa(randomUUID());
            this.plaintexts.set(ciphertext, body.plaintext);
            return [200, { ciphertext }];
        }
        if (!action.endsWith("decrypt")) return [200, { updateId: "import", status: "succeeded" }];
        const { ciphertext = "", ciphertexts = [ciphertext] } = body;
        if (!ciphertexts.every((text) => this.plaintexts.has(text))) return failure(400, "invalid ciphertext");
        const plaintexts = Object.fromEntries(ciphertexts.map((text) => [text, this.plaintexts.get(text)]));
        return [200, { plaintext: plaintexts[ciphertext], plaintexts }];
    }
}

export function pulumiCloud(): Server {
    let stack: CloudStack | undefined;
    const answer = (method: string | undefined, path: string, body: RequestBody): Answer => {
        const [area, orgName, projectName, stackName, action] = path.split("/").slice(2);
        if (area !== "stacks") return [200, { githubLogin: "ann" }];
        if (stackName === undefined && method === "POST") {
            if (stack !== undefined) return failure(409, "Stack already exists");
            stack = new CloudStack();
        }
        if (stack === undefined) return failure(404, "not found");
        if (action !== undefined) return stack.answer(action, body);
        if (method === "DELETE") stack = undefined;
        return [200, { orgName, projectName, stackName }];
    };
    return createServer((request, response) => {
        void buffer(request).then((data) => {
            const text = (request.headers["content-encoding"] === "gzip" ? gunzipSync(data) : data).toString();
            const [status, body] = answer(
                request.method,
                request.url?.split("?")[0] ?? "",
                JSON.parse(text || "{}") as RequestBody,
            );
            response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(body));
        });
    });
}
