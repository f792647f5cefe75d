import type { IncomingMessage, Server, ServerResponse } from "node:http";
import { HttpFake } from "./httpFake";

/** A further address of a server, with a password that can change. The user is `ops`. */
export class Entrance extends HttpFake {
    public constructor(
        private readonly target: Server,
        public password: string,
    ) {
        super();
    }

    protected serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
        if (request.headers.authorization === `Basic ${btoa(`ops:${this.password}`)}`)
            this.target.emit("request", request, response);
        else response.writeHead(401).end();
        return Promise.resolve();
    }
}
