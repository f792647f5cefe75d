/** Suites of the tier `engine-long`, which `npm run test:all` leaves out (`node tests/run.mjs engine-long`), each with its reason. */
module.exports = {
    acceptedPlans: "rare in a pipeline: a colleague's lock, and a change of several runs",
    bucketHistory: "needs an S3 store; the unit tests have the same rules in a folder",
    bulk: "a site of a hundred agents",
    capture: "a site is brought in once, with hundreds of apps",
    components: "several whole sites; the graph tests have the same components without an engine",
    deadHosts: "dozens of runs; `life` has a dead agent on real hosts",
    demoReport: "previews a large site; `demo` has the tour",
    killed: "a disaster: the engine is killed in the middle of a run",
    laggingHosts: "the authority is renewed once in several years",
    languages: "compiles packages for Go and Python",
    lostKeys: "a disaster: the key of the secrets is lost, with each kind of provider",
    plainPulumi: "a project is begun once",
    production: "reports on a large site; `report` has a small one",
    teamEvents: "a search through merges, cancelled jobs and dead hosts, with dozens of runs",
    reverts: "a hundred apps, and a killed run before each kind of deployment",
    routes: "rare ways to deploy: a restore, an interrupted replacement, a revert after a kill",
};
