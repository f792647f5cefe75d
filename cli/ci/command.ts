/** The code of `pulumi-mesos ci`, as one bundle. */
export { auditStack } from "./audit";
export { deployCheckout } from "./deploy";
export { admitRequest, previewRequest } from "./request";
