/** The files with which builders and release managers prove themselves to the store. */
export const etc = "/etc/mesos-builds";
/** The rsync user that may publish. */
export const builderLogin = { user: "builder", passwordFile: `${etc}/password` };
export const loginsFile = `${etc}/logins`;
export const releaseTokenFile = `${etc}/release-token`;
