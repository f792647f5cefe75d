/**
 * Suites of the tier `openstack-long`, which `npm run test:all` leaves out (`node tests/run.mjs openstack-long`), each with its reason.
 */
module.exports = {
    elastic: "a pool grows and shrinks by itself, which is mostly waiting",
    elsewhere: "a disaster: the project is disabled, and the site moves to another with its database",
    groups: "the model site's security groups, and a site that changes to other rules while it serves",
    inner: "a network of its own, a bastion, volumes to boot from, and what may happen to each part",
    machines: "a machine is lost; every machine is made anew in turn, which a site does a few times a year",
    newSite: "a team's first weeks with a site from `init --cloud`, and the loss of its whole project",
    program: "disasters of a site from components",
    replacements: "flavors, quotas and requests fail around a replacement",
    rescue: "disasters",
    team: "administrators come and go, a volume grows, and people change the cloud by hand",
};
