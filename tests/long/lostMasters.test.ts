/** The servers lose their data again and again, while the agents keep a database and other work running. The tests build on each other. */
import { testEmptyCluster } from "./lostMasters/emptyCluster";
import { testOlderBackup } from "./lostMasters/olderBackup";

describe("up comes before the restore", testEmptyCluster);
describe("the backup is older than the site", testOlderBackup);
