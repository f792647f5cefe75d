/** The autoscaler as `up` copies it to its host: `node autoscaler.js [STACK]`, in the site's checkout. */
import { firstLine } from "../../common/errors";
import { PACKAGE_VARIABLE } from "../../common/project";
import { locateStack } from "../stack";
import { serve } from "./cli";

// The programs that it starts are inside the package, and find it themselves.
Reflect.deleteProperty(process.env, PACKAGE_VARIABLE);

serve(locateStack({ stack: process.argv[2] }), __filename).catch((error: unknown) => {
    process.stderr.write(`${error instanceof Error ? error.message : firstLine(error)}\n`);
    process.exit(3);
});
