/** Where hosts have the programs and settings of their backups. The plugin needs these without the planner. */

export const timerPaths = {
    programs: "/usr/local/lib/pulumi-mesos/backup",
    settings: "/etc/pulumi-mesos/backup/settings.json",
};

export const DATA_PROGRAMS = "/usr/local/lib/pulumi-mesos/data-backup";
export const DATA_SETTINGS = "/etc/pulumi-mesos/data-backup";

export const dataPaths = {
    program: `${DATA_PROGRAMS}/mesos_data.py`,
    settings: (name: string): string => `${DATA_SETTINGS}/${name}.json`,
    /** Has `NAME.json` with the result of each last run. */
    records: "/var/lib/pulumi-mesos/data-backup",
};
