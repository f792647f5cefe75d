/** The files with which builders and release managers prove themselves to the store. */
export const etc = "/etc/mesos-builds";
/** The rsync user that may publish. */
export const builderLogin = { user: "builder", passwordFile: `${etc}/password` };
/** With it, builders verify the store. */
export const authoritiesFile = `${etc}/authorities.pem`;
export const loginsFile = `${etc}/logins`;
export const releaseTokenFile = `${etc}/release-token`;
/** Has the address of the ledger in ZooKeeper, with the store's login. */
export const zookeeperFile = `${etc}/zookeeper`;
export const zookeeperLogin = { user: "builds", secret: "builds-zookeeper" };
/** Has the key of each delivery and campaign. */
export const keysDir = `${etc}/keys`;
export const productionsFile = `${etc}/productions.json`;

/** The key with which the store and one other part sign their answers to each other. @param part `KIND-NAME` */
export const chainKeySecret = (part: string): string => `chain-${part}-key`;
