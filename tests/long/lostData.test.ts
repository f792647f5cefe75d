/** Hosts are lost with the data of apps on them, which comes back from the backups. Within a part, the tests build on each other. */
import { NO_SITE, resetLab, startFrom } from "../e2e/support/startingPoints";
import { testDatabase } from "./lostData/database";
import { testReturningHost } from "./lostData/returningHost";

startFrom(NO_SITE);

describe("a database", testDatabase);
describe("an app with two volumes", () => {
    beforeAll(resetLab);
    testReturningHost();
});
