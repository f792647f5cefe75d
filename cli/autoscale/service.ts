/** The autoscaler as `up` copies it to its host: `node autoscaler.js [STACK]`, in the site's checkout. */
import { PACKAGE_VARIABLE } from "../../common/project";
import { locateStack } from "../../stack/location";
import { serve } from "./command";

async function main(): Promise<never> {
    // The programs that it starts are inside the package, and find it themselves.
    Reflect.deleteProperty(process.env, PACKAGE_VARIABLE);
    return serve(locateStack({ stack: process.argv[2] }), __filename);
}

main().catch((error: unknown) => {
    process.stderr.write(`${(error as Error).message}\n`);
    process.exit(3);
});
