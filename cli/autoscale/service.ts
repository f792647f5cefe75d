/** The autoscaler as `up` copies it to its host: `node autoscaler.js [STACK]`, in the site's checkout. */
import { firstLine } from "../../common/errors";
import { locateStack } from "../stack";
import { serve } from "./cli";

serve(locateStack({ stack: process.argv[2] }), __filename).catch((error: unknown) => {
    process.stderr.write(`${error instanceof Error ? error.message : firstLine(error)}\n`);
    process.exit(3);
});
