import type { ParseOptionsResult } from "@commander-js/extra-typings";
import { Verb } from "./verb";

/** As with OpenSSH, options may also stand between the host or task and the command. */
export class CommandVerb extends Verb {
    public override parseOptions(args: string[]): ParseOptionsResult {
        const hostIndex = this.findOperand(args);
        const rest = args.slice(hostIndex + 1);
        const options = rest.slice(0, this.findOperand(rest));
        const dashes = options.indexOf("--");
        const command = rest.slice(dashes < 0 ? options.length : dashes + 1);
        return super.parseOptions([
            ...args.slice(0, hostIndex),
            ...(dashes < 0 ? options : options.slice(0, dashes)),
            ...args.slice(hostIndex, hostIndex + 1),
            ...command,
        ]);
    }
}
