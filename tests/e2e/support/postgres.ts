/** A real PostgreSQL on a persistent volume, backed up as docs/runbooks/data.md describes. */

const BIN = "/usr/lib/postgresql/15/bin";

/** Without it, the app cannot start. */
export const installPostgres = {
    name: "postgres",
    script: `mkdir -p /etc/postgresql-common
echo "create_main_cluster = false" >/etc/postgresql-common/createcluster.conf
apt-get update -q
DEBIAN_FRONTEND=noninteractive UCF_FORCE_CONFFOLD=1 apt-get install -qy --no-install-recommends postgresql-15`,
};

export const postgresApp = (hostname: string): object => ({
    id: "/db",
    user: "postgres",
    cpus: 0.5,
    mem: 200,
    cmd: `test -d data/live || cp -a data/base data/live || ${BIN}/initdb data/live; exec ${BIN}/postgres -D data/live -k /tmp -c shared_buffers=16MB`,
    constraints: [["hostname", "IS", hostname]],
    container: { type: "MESOS", volumes: [{ containerPath: "data", mode: "RW", persistent: { size: 300 } }] },
});

export const postgresData = (host: string): object => ({
    app: "/db",
    hosts: [host],
    before: "rm -rf base; pg_basebackup -h 127.0.0.1 -c fast -D base",
    exclude: ["live"],
});

/** A shell command for the database's host, which waits for the server. */
export const sql = (statement: string): string =>
    `for i in $(seq 40); do pg_isready -q -h 127.0.0.1 && break; sleep 1; done; psql -qAt -h 127.0.0.1 -U postgres -c "${statement}"`;

export const CREATE_ROWS = sql("create table runs as select generate_series(1, 1000) as id");
export const COUNT_ROWS = sql("select count(*) from runs");
