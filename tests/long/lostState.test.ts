/** A site loses what it knows: the masters' data, Pulumi's state, or both. The tests build on each other. */
import { testAdoptions } from "./lostState/adoptions";
import { testRestores } from "./lostState/restores";
import { deploySite, stopStore } from "./lostState/site";

beforeAll(deploySite);
afterAll(stopStore);

describe("with a backup", testRestores);
describe("without a backup of the state", testAdoptions);
