// Generated from the schema of the stack file by `npm run generated`. Do not edit.

/** A site as written in the stack file. */
export type SiteDeclaration = {
    /** Name of the cluster, as Mesos shows it. */
    cluster: string;
    /** Consents to refused changes, as the refusals print them, separated by commas. Remove them afterwards. */
    confirm?: string | undefined;
    /** How the hosts are reached over SSH. A host can have its own settings. */
    ssh?: {
        /** Login on the hosts: `root`, or a user with passwordless sudo. Default: `root`. */
        user?: string | undefined;
        /** Port of the SSH server. Default: 22. Allowed: 1..65535. */
        port?: number | undefined;
        /** Private key, on the machine that runs Pulumi: an absolute path, or one that starts at `~/` or the project's folder. Default: the keys that `ssh` finds. */
        privateKeyFile?: string | undefined;
        /** Known host keys, on the machine that runs Pulumi: an absolute path, or one that starts at `~/` or the project's folder. Host keys are always checked. Default: the files that `ssh` uses. */
        knownHostsFile?: string | undefined;
        /** Bastion that is not a host of this site, `[user@]host[:port]`. Default: none. */
        proxyJump?: string | undefined;
        /** Bastion that is a host of this site. Use `none` for a host that can be reached directly. Default: none. */
        bastion?: string | undefined;
        /** Public keys of everybody who deploys, including pipelines and the autoscaler, by name. `up` keeps them on all hosts (docs/teamwork.md). Default: keys are not managed. */
        authorizedKeys?: Record<string, string> | undefined;
        /** Public keys, by name, that `up` removes from all hosts, even if the site did not add them. Needs `authorizedKeys`. Default: none. */
        revokedKeys?: Record<string, string> | undefined;
    } | undefined;
    /** How Mesos is installed. */
    distribution: {
        /** A package from an apt repository. */
        kind: "apt";
        /** One or more lines for `sources.list`, e.g. `deb https://repo.example.org/mesos ./`. Default: none; the hosts already have the repository. */
        repository?: string | undefined;
        /** OpenPGP key that signs the repository: an `https` URL that the hosts can reach, or the ASCII-armored key itself. Default: the keys that the hosts already trust. */
        key?: string | undefined;
        /** Name of the package. Default: `mesos`, or `aventer-mesos` for clusterd. */
        package?: string | undefined;
        /** Exact version. Default: the installed version, or the newest if none is installed. */
        version?: string | undefined;
        /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
        launcherDir?: string | undefined;
        /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
        binDir?: string | undefined;
        /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
        flavour?: "apache" | "clusterd" | undefined;
    } | {
        /** A package from a dnf repository. */
        kind: "dnf";
        /** Base URL, e.g. `https://repo.example.org/el/$releasever/$basearch`. Default: none; the hosts already have the repository. */
        repository?: string | undefined;
        /** OpenPGP key that signs the repository: an `https` URL that the hosts can reach, or the ASCII-armored key itself. Default: the keys that the hosts already trust. */
        key?: string | undefined;
        /** Name of the package. Default: `mesos`, or `aventer-mesos` for clusterd. */
        package?: string | undefined;
        /** Exact version. Default: the installed version, or the newest if none is installed. */
        version?: string | undefined;
        /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
        launcherDir?: string | undefined;
        /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
        binDir?: string | undefined;
        /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
        flavour?: "apache" | "clusterd" | undefined;
    } | {
        /** A single .deb or .rpm file. */
        kind: "package";
        /** Location of the file: a URL (`http(s)://…`) that the hosts can reach, or a path on the machine that runs Pulumi, absolute or relative to the project's folder. */
        source: string;
        /** SHA-256 checksum of the file. A file with another checksum is not installed. `pulumi-mesos pin` adds it. */
        sha256: string;
        /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
        launcherDir?: string | undefined;
        /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
        binDir?: string | undefined;
        /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
        flavour?: "apache" | "clusterd" | undefined;
    } | {
        /** An archive of a built tree, unpacked under a prefix. */
        kind: "tarball";
        /** Location of the file: a URL (`http(s)://…`) that the hosts can reach, or a path on the machine that runs Pulumi, absolute or relative to the project's folder. */
        source: string;
        /** SHA-256 checksum of the file. A file with another checksum is not installed. `pulumi-mesos pin` adds it. */
        sha256: string;
        /** Directory in which the archive is unpacked. @default "/opt/mesos" */
        prefix?: string | undefined;
        /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
        launcherDir?: string | undefined;
        /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
        binDir?: string | undefined;
        /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
        flavour?: "apache" | "clusterd" | undefined;
    } | {
        /** Mesos is already on the hosts. Nothing is installed. */
        kind: "installed";
        /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
        launcherDir?: string | undefined;
        /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
        binDir?: string | undefined;
        /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
        flavour?: "apache" | "clusterd" | undefined;
    };
    /** Archive of Node.js for the site's own programs. It is installed below `/opt/pulumi-mesos`, and only on hosts whose system has no Node.js 18 or newer. Default: an official release of Node.js 22, which these hosts download. */
    nodejs?: {
        /** Location of the file: a URL (`http(s)://…`) that the hosts can reach, or a path on the machine that runs Pulumi, absolute or relative to the project's folder. */
        source: string;
        /** SHA-256 checksum of the file. A file with another checksum is not installed. `pulumi-mesos pin` adds it. */
        sha256: string;
    } | undefined;
    /** Where hosts get the wheels of the workloads' Python environments. Default: as pip is configured on each host, which is PyPI unless `/etc/pip.conf` says otherwise. */
    python?: {
        /** URL of a package index, e.g. `https://pypi.example.org/simple`. */
        index?: string | undefined;
        /** Folder of wheels on the hosts, or the URL of a page that lists them; instead of `index`. */
        wheels?: string | undefined;
    } | undefined;
    /** Give every master and agent a fault domain (region and zone). Default: none. */
    domain?: {
        /** Region of the masters, and of every host without its own `region`. */
        region: string;
    } | undefined;
    /** Who must authenticate. Turning one of these off gives everybody who can reach the cluster access to it. */
    authentication?: {
        /** Require frameworks to authenticate. With `offered`, clients get their credentials, but the masters do not require them yet. @default true */
        frameworks?: boolean | "offered" | undefined;
        /** Require agents to authenticate. With `offered`, clients get their credentials, but the masters do not require them yet. @default true */
        agents?: boolean | "offered" | undefined;
        /** Require credentials on the HTTP endpoints of masters and agents. With `offered`, clients get their credentials, but the masters do not require them yet. @default true */
        http?: boolean | "offered" | undefined;
        /** Give each executor a token for its agent. Task groups need it if `http` is on. @default true */
        executors?: boolean | undefined;
    } | undefined;
    /** System users for tasks that have no user set in this file. `separate`: each framework, the builds and the build store get a user of their own, and other work may not run as the user of the builds or of the store. `shared`: all run as `nobody`, and can read each other's files. @default "separate" */
    taskUsers?: "separate" | "shared" | undefined;
    /** Certificates that the site's own authority signs, for every `tls` field that uses it. */
    certificates?: {
        /** Lifetime of a server's certificate, in days. `pulumi-mesos up` renews the certificate when less than a third of its lifetime is left. If a certificate expires without being renewed, the site stops working. Default: the authority's lifetime, or 825 for the certificate that load balancers present to browsers. Allowed: 1..825. */
        days?: number | undefined;
        /** The site's own certificate authority. A site without any TLS has none. */
        authority?: {
            /** Lifetime of the authority's certificate, in days. When less than a third is left, a new authority takes over. Allowed: 3..7300. @default 3650 */
            days?: number | undefined;
            /** Minimum time between the steps in which a new authority takes over, in hours. Each step needs one `up`: first both authorities are trusted, then the new one signs the certificates, and finally the old one is no longer trusted. Allowed: 0 or more. @default 24 */
            overlapHours?: number | undefined;
            /** Change this number to replace the authority now, e.g. because its key may have been disclosed. Allowed: 1 or more. @default 1 */
            generation?: number | undefined;
            /** Make `pulumi-mesos up` and `pulumi-mesos destroy` refuse to delete the authority, even with the consent to destroy the site. Clients would have to trust a new one. @default false */
            protect?: boolean | undefined;
        } | undefined;
    } | undefined;
    /** Rotation of the generated secrets (docs/runbooks/secrets.md). */
    secrets?: {
        /** Change this number to replace all generated secrets in the next `up`, except those that running tasks use (`executor-key`, `workqueue-password`). Use `generations` to replace those two. Default: no secret is replaced. Allowed: 1 or more. */
        generation?: number | undefined;
        /** Like `generation`, but for individual secrets, e.g. `{marathon-http: 2}`. Previews and `pulumi-mesos stack` show their names. */
        generations?: Record<string, number> | undefined;
    } | undefined;
    /** Who can reach the site's ports (docs/security.md), on virtual machines and on bare metal. */
    firewall?: {
        /** Networks of administrators and pipelines, which may use every API and run Metronome's jobs. Virtual machines accept SSH only from these networks. On bare metal, `up` and the other commands also work from other networks, through SSH. */
        admins?: Array<string> | undefined;
        /** Networks that may use ZooKeeper, the masters, Marathon, the ports of tasks and all pages, e.g. for teams' stacks and for frameworks outside the site. For browsers, use `webClients`. */
        clients?: Array<string> | undefined;
        /** Networks that may use only the load balancers' HTTP, HTTPS and health ports, and the workloads' pages. Default: none. */
        webClients?: Array<string> | undefined;
        /** Open the load balancers' HTTP and HTTPS ports to everybody. Default: `true`, unless `webClients` names a network. */
        publicApps?: boolean | undefined;
        /** Networks of the site's hosts, including their other interfaces and the agents of other stacks. Every address in them may use the ports that are open to all hosts, so adding a host in these networks changes no firewall rule. In security groups, adjacent ports then share a rule. Default: each host is admitted by its `address`. */
        hostNetworks?: Array<string> | undefined;
        /** Further ports, by names of your choice. Each entry admits only the sources in its `from`. Default: none. */
        ports?: Record<string, {
            /** TCP ports, or ranges such as `20000-22000`. Default: none. */
            tcp?: Array<number | string> | undefined;
            /** UDP ports, or ranges such as `20000-22000`. Default: none. */
            udp?: Array<number | string> | undefined;
            /** Hosts on which the ports are opened, by name or range. Default: none. */
            hosts?: Array<string> | undefined;
            /** Pools on whose hosts the ports are opened. Default: none. */
            pools?: Array<string> | undefined;
            /** Who may connect: `hosts` (the site's own hosts), `admins`, `clients`, `webClients`, or networks such as `10.1.2.0/24`. */
            from: Array<string>;
        }> | undefined;
        /** With `open`, everybody who can reach a bare-metal host can connect to its ports, except to Metronome's: see `metronome.access`. @default "filtered" */
        bareMetal?: "filtered" | "open" | undefined;
    } | undefined;
    /** Projects, networks, failure domains, images and key pairs for hosts of kind `openstack`. */
    openstack?: {
        /** Projects, by names of your choice. */
        projects: Record<string, {
            /** Name of the cloud in `clouds.yaml`, which also has the credentials. Default: `OS_CLOUD`. */
            cloud?: string | undefined;
            /** URL of Keystone, instead of `cloud`. The credentials are taken from the `OS_*` environment variables. Default: `OS_AUTH_URL`. */
            authUrl?: string | undefined;
            /** Name of the project in OpenStack. Default: the project of the credentials. */
            tenant?: string | undefined;
            /** Region. Default: the region of the credentials. */
            region?: string | undefined;
        }>;
        /** Networks, by names of your choice. */
        networks: Record<string, {
            /** Project in which the network is created. Default: the only one. */
            project?: string | undefined;
            /** Id of an existing network. Default: the network is found by `name`, or created. */
            id?: string | undefined;
            /** Name of an existing network, which must exist exactly once. Its id is recorded. Default: the network is created. */
            name?: string | undefined;
            /** Subnet of the hosts' addresses. Default: the subnet that contains the address, or one that OpenStack chooses. */
            subnet?: string | undefined;
            /** Range of addresses. Required for a network that is created. For an existing one, it is used to check addresses and to plan security groups. Default: none. */
            cidr?: string | undefined;
            /** Address of the gateway. Default: the first address of `cidr`; none for a new network that has no router and is used only in `extraNetworks`. */
            gateway?: string | undefined;
            /** DNS servers for the hosts. */
            dns?: Array<string> | undefined;
            /** Router to an external network. Default: none. */
            router?: {
                /** External network that the router leads to: its id, or a name that exists exactly once. */
                external: string;
            } | undefined;
        }>;
        /** Failure domains, by the names that hosts use in `zone`. */
        failureDomains: Record<string, {
            /** Availability zone of Nova. Default: the name of the failure domain. */
            zone?: string | undefined;
            /** Availability zone of Cinder. Required for hosts with data volumes, because volumes of another zone cannot be attached. Default: none. */
            volumeZone?: string | undefined;
            /** Network of the hosts. Default: the only one. */
            network?: string | undefined;
            /** Subnet of the hosts. Default: the network's. */
            subnet?: string | undefined;
        }>;
        /** Images, by names of your choice. */
        images: Record<string, {
            /** Project in which `name` is looked up. Default: the only one, or the hosts' project. */
            project?: string | undefined;
            /** Id of the image. */
            id?: string | undefined;
            /** Name of the image, which must exist exactly once. Its id is recorded. */
            name?: string | undefined;
            /** Increase this number to switch to the image that `id` or `name` now refers to. The hosts that use the image are then replaced in turn. No other change of an image replaces a host. Allowed: 1 or more. @default 1 */
            generation?: number | undefined;
        }>;
        /** Key pairs, by name. Default: none; machines get the keys of `ssh.authorizedKeys`. */
        keyPairs?: Record<string, {
            /** Public keys, one on each line. Machines get them from cloud-init, so any member of the project can deploy. Default: none. */
            publicKey?: string | undefined;
            /** File with the public keys, on the machine that runs Pulumi: an absolute path, or one that starts at `~/` or the project's folder. Default: none; every user who deploys needs a key pair of this name in Nova. */
            publicKeyFile?: string | undefined;
        }> | undefined;
        /** Policies with which Nova places hosts. Each key is the name of a pool, or `quorum` for the hosts of masters and ZooKeeper. Default: `soft-anti-affinity` for `quorum`, `none` for pools. */
        serverGroups?: Record<string, "none" | "soft-anti-affinity" | "anti-affinity" | "soft-affinity" | "affinity"> | undefined;
        /** The security groups of the virtual machines. `firewall` sets the sources that they admit. */
        security?: {
            /** Create a security group for each kind of service, with rules that follow from this file and its `firewall`. With `false`, ports have only the groups listed in `groups`. @default true */
            manage?: boolean | undefined;
            /** Keep the sources of rules in Neutron's address groups, so that a new host needs no rule. Some clouds accept such rules but then admit everybody: read docs/openstack.md first. Default: `false`. */
            addressGroups?: boolean | undefined;
            /** Ids of additional security groups for all ports. The project's default group is not used. */
            groups?: Array<string> | undefined;
        } | undefined;
    } | undefined;
    /** All hosts, by name or range (`alibuild[01-20]`, `bm[1-3,5]`). The numbers in a range are padded with zeros to the width of its first number. Default: none, for a stack of apps, jobs and quotas only. */
    hosts?: Record<string, {
        /** A machine that already exists. Its services are set up and removed; it is never wiped. */
        kind: "bareMetal";
        /** IPv4 address or DNS name at which the other hosts and this machine reach the host. ZooKeeper and Mesos announce it to each other, so 127.* and 0.0.0.0 are refused. A range of hosts needs a range of addresses: `10.1.2.[101-120]`. */
        address: string;
        /** Failure zone; on OpenStack, the failure domain. With a list, the number in a host's name selects its zone, so the host keeps its zone when other hosts are added or removed. Do not change a list that existing hosts use. To use other zones for new hosts, add a second list that starts at the first new host's number: `{1: [a, b], 13: [a, b, c]}`. @default "default" */
        zone?: string | Array<string> | Record<string, Array<string>> | undefined;
        /** Region of the host's fault domain, if it is not `domain.region`. */
        region?: string | undefined;
        /** Make `pulumi-mesos up` and `pulumi-mesos destroy` refuse to delete the host or anything on it: `true`, or a list of names for some hosts of a range. @default false */
        protect?: boolean | Array<string> | undefined;
        /** The host is known to be down: `true`, or a list of names for some hosts of a range. It is not contacted, and its changes stay pending until this mark is removed. It does not count towards a pool's `maxUnreachable`. Default: `false`. */
        offline?: boolean | Array<string> | undefined;
        /** Differences from the site's `ssh`. */
        ssh?: {
            /** Login on the hosts: `root`, or a user with passwordless sudo. Default: `root`. */
            user?: string | undefined;
            /** Port of the SSH server. Default: 22. Allowed: 1..65535. */
            port?: number | undefined;
            /** Private key, on the machine that runs Pulumi: an absolute path, or one that starts at `~/` or the project's folder. Default: the keys that `ssh` finds. */
            privateKeyFile?: string | undefined;
            /** Known host keys, on the machine that runs Pulumi: an absolute path, or one that starts at `~/` or the project's folder. Host keys are always checked. Default: the files that `ssh` uses. */
            knownHostsFile?: string | undefined;
            /** Bastion that is not a host of this site, `[user@]host[:port]`. Default: none. */
            proxyJump?: string | undefined;
            /** Bastion that is a host of this site. Use `none` for a host that can be reached directly. Default: none. */
            bastion?: string | undefined;
            /** Address or name that SSH connects to; a range of hosts needs a range of addresses or names. The ports of services are still reached at the host's `address`, directly or through a bastion. Default: the host's `address`. */
            address?: string | undefined;
        } | undefined;
        /** Name under which the host's master or agent registers with Mesos, or the word `address` for its address. A range of hosts needs a range of names: `worker[01-20].example.org`. An agent whose name changes is drained and gets a new id. Default: the host's name in this file. */
        hostname?: string | undefined;
        /** How Mesos is installed on the host. Default: as in its pool, or as on the whole site. */
        distribution?: {
            /** A package from an apt repository. */
            kind: "apt";
            /** One or more lines for `sources.list`, e.g. `deb https://repo.example.org/mesos ./`. Default: none; the hosts already have the repository. */
            repository?: string | undefined;
            /** OpenPGP key that signs the repository: an `https` URL that the hosts can reach, or the ASCII-armored key itself. Default: the keys that the hosts already trust. */
            key?: string | undefined;
            /** Name of the package. Default: `mesos`, or `aventer-mesos` for clusterd. */
            package?: string | undefined;
            /** Exact version. Default: the installed version, or the newest if none is installed. */
            version?: string | undefined;
            /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
            launcherDir?: string | undefined;
            /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
            binDir?: string | undefined;
            /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
            flavour?: "apache" | "clusterd" | undefined;
        } | {
            /** A package from a dnf repository. */
            kind: "dnf";
            /** Base URL, e.g. `https://repo.example.org/el/$releasever/$basearch`. Default: none; the hosts already have the repository. */
            repository?: string | undefined;
            /** OpenPGP key that signs the repository: an `https` URL that the hosts can reach, or the ASCII-armored key itself. Default: the keys that the hosts already trust. */
            key?: string | undefined;
            /** Name of the package. Default: `mesos`, or `aventer-mesos` for clusterd. */
            package?: string | undefined;
            /** Exact version. Default: the installed version, or the newest if none is installed. */
            version?: string | undefined;
            /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
            launcherDir?: string | undefined;
            /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
            binDir?: string | undefined;
            /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
            flavour?: "apache" | "clusterd" | undefined;
        } | {
            /** A single .deb or .rpm file. */
            kind: "package";
            /** Location of the file: a URL (`http(s)://…`) that the hosts can reach, or a path on the machine that runs Pulumi, absolute or relative to the project's folder. */
            source: string;
            /** SHA-256 checksum of the file. A file with another checksum is not installed. `pulumi-mesos pin` adds it. */
            sha256: string;
            /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
            launcherDir?: string | undefined;
            /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
            binDir?: string | undefined;
            /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
            flavour?: "apache" | "clusterd" | undefined;
        } | {
            /** An archive of a built tree, unpacked under a prefix. */
            kind: "tarball";
            /** Location of the file: a URL (`http(s)://…`) that the hosts can reach, or a path on the machine that runs Pulumi, absolute or relative to the project's folder. */
            source: string;
            /** SHA-256 checksum of the file. A file with another checksum is not installed. `pulumi-mesos pin` adds it. */
            sha256: string;
            /** Directory in which the archive is unpacked. @default "/opt/mesos" */
            prefix?: string | undefined;
            /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
            launcherDir?: string | undefined;
            /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
            binDir?: string | undefined;
            /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
            flavour?: "apache" | "clusterd" | undefined;
        } | {
            /** Mesos is already on the hosts. Nothing is installed. */
            kind: "installed";
            /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
            launcherDir?: string | undefined;
            /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
            binDir?: string | undefined;
            /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
            flavour?: "apache" | "clusterd" | undefined;
        } | undefined;
        /** Scripts that run on the host, in this order, before services are set up there. Each runs once, and again when its text, its environment or its `version` changes. */
        setup?: Array<{
            /** Name of the step, e.g. `cvmfs`. It must be unique among the steps of a host. */
            name: string;
            /** Script that root runs on the host. It must be safe to run more than once. The first line can name an interpreter, e.g. `#!/usr/bin/env python3`; otherwise, `sh -e` runs it, which stops at the first command that fails. */
            script?: string | undefined;
            /** File with the script, relative to the project's folder; instead of `script`. */
            scriptFile?: string | undefined;
            /** Environment variables of the scripts. `${secret:NAME}` and `${config:NAME}` in a value stand for values of the stack's configuration. */
            environment?: Record<string, string | number | boolean> | undefined;
            /** Change this number to run the step again although its script stays the same. Allowed: 1 or more. @default 1 */
            version?: number | undefined;
            /** Script that runs when the step or its host is removed. Default: none; the step's changes stay on the host. */
            undo?: string | undefined;
            /** File with the undo script; instead of `undo`. */
            undoFile?: string | undefined;
            /** Time limit for each script, in seconds. Allowed: 1 or more. @default 1800 */
            timeoutSec?: number | undefined;
        }> | undefined;
    } | {
        /** A virtual machine that is created and deleted. */
        kind: "openstack";
        /** IPv4 address in its network; a range of hosts needs a range of addresses. Most clouds let only the network's owner choose one. Default: OpenStack assigns one, which the host keeps when its machine is replaced. */
        address?: string | undefined;
        /** Failure zone; on OpenStack, the failure domain. With a list, the number in a host's name selects its zone, so the host keeps its zone when other hosts are added or removed. Do not change a list that existing hosts use. To use other zones for new hosts, add a second list that starts at the first new host's number: `{1: [a, b], 13: [a, b, c]}`. @default "default" */
        zone?: string | Array<string> | Record<string, Array<string>> | undefined;
        /** Region of the host's fault domain, if it is not `domain.region`. */
        region?: string | undefined;
        /** Make `pulumi-mesos up` and `pulumi-mesos destroy` refuse to delete the host or anything on it: `true`, or a list of names for some hosts of a range. @default false */
        protect?: boolean | Array<string> | undefined;
        /** The host is known to be down: `true`, or a list of names for some hosts of a range. It is not contacted, and its changes stay pending until this mark is removed. It does not count towards a pool's `maxUnreachable`. Default: `false`. */
        offline?: boolean | Array<string> | undefined;
        /** Differences from the site's `ssh`. */
        ssh?: {
            /** Login on the hosts: `root`, or a user with passwordless sudo. Default: `root`. */
            user?: string | undefined;
            /** Port of the SSH server. Default: 22. Allowed: 1..65535. */
            port?: number | undefined;
            /** Private key, on the machine that runs Pulumi: an absolute path, or one that starts at `~/` or the project's folder. Default: the keys that `ssh` finds. */
            privateKeyFile?: string | undefined;
            /** Known host keys, on the machine that runs Pulumi: an absolute path, or one that starts at `~/` or the project's folder. Host keys are always checked. Default: the files that `ssh` uses. */
            knownHostsFile?: string | undefined;
            /** Bastion that is not a host of this site, `[user@]host[:port]`. Default: none. */
            proxyJump?: string | undefined;
            /** Bastion that is a host of this site. Use `none` for a host that can be reached directly. Default: none. */
            bastion?: string | undefined;
        } | undefined;
        /** Name under which the host's master or agent registers with Mesos, or the word `address` for its address. A range of hosts needs a range of names: `worker[01-20].example.org`. An agent whose name changes is drained and gets a new id. Default: the host's name in this file. */
        hostname?: string | undefined;
        /** How Mesos is installed on the host. Default: as in its pool, or as on the whole site. */
        distribution?: {
            /** A package from an apt repository. */
            kind: "apt";
            /** One or more lines for `sources.list`, e.g. `deb https://repo.example.org/mesos ./`. Default: none; the hosts already have the repository. */
            repository?: string | undefined;
            /** OpenPGP key that signs the repository: an `https` URL that the hosts can reach, or the ASCII-armored key itself. Default: the keys that the hosts already trust. */
            key?: string | undefined;
            /** Name of the package. Default: `mesos`, or `aventer-mesos` for clusterd. */
            package?: string | undefined;
            /** Exact version. Default: the installed version, or the newest if none is installed. */
            version?: string | undefined;
            /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
            launcherDir?: string | undefined;
            /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
            binDir?: string | undefined;
            /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
            flavour?: "apache" | "clusterd" | undefined;
        } | {
            /** A package from a dnf repository. */
            kind: "dnf";
            /** Base URL, e.g. `https://repo.example.org/el/$releasever/$basearch`. Default: none; the hosts already have the repository. */
            repository?: string | undefined;
            /** OpenPGP key that signs the repository: an `https` URL that the hosts can reach, or the ASCII-armored key itself. Default: the keys that the hosts already trust. */
            key?: string | undefined;
            /** Name of the package. Default: `mesos`, or `aventer-mesos` for clusterd. */
            package?: string | undefined;
            /** Exact version. Default: the installed version, or the newest if none is installed. */
            version?: string | undefined;
            /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
            launcherDir?: string | undefined;
            /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
            binDir?: string | undefined;
            /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
            flavour?: "apache" | "clusterd" | undefined;
        } | {
            /** A single .deb or .rpm file. */
            kind: "package";
            /** Location of the file: a URL (`http(s)://…`) that the hosts can reach, or a path on the machine that runs Pulumi, absolute or relative to the project's folder. */
            source: string;
            /** SHA-256 checksum of the file. A file with another checksum is not installed. `pulumi-mesos pin` adds it. */
            sha256: string;
            /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
            launcherDir?: string | undefined;
            /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
            binDir?: string | undefined;
            /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
            flavour?: "apache" | "clusterd" | undefined;
        } | {
            /** An archive of a built tree, unpacked under a prefix. */
            kind: "tarball";
            /** Location of the file: a URL (`http(s)://…`) that the hosts can reach, or a path on the machine that runs Pulumi, absolute or relative to the project's folder. */
            source: string;
            /** SHA-256 checksum of the file. A file with another checksum is not installed. `pulumi-mesos pin` adds it. */
            sha256: string;
            /** Directory in which the archive is unpacked. @default "/opt/mesos" */
            prefix?: string | undefined;
            /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
            launcherDir?: string | undefined;
            /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
            binDir?: string | undefined;
            /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
            flavour?: "apache" | "clusterd" | undefined;
        } | {
            /** Mesos is already on the hosts. Nothing is installed. */
            kind: "installed";
            /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
            launcherDir?: string | undefined;
            /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
            binDir?: string | undefined;
            /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
            flavour?: "apache" | "clusterd" | undefined;
        } | undefined;
        /** Scripts that run on the host, in this order, before services are set up there. Each runs once, and again when its text, its environment or its `version` changes. */
        setup?: Array<{
            /** Name of the step, e.g. `cvmfs`. It must be unique among the steps of a host. */
            name: string;
            /** Script that root runs on the host. It must be safe to run more than once. The first line can name an interpreter, e.g. `#!/usr/bin/env python3`; otherwise, `sh -e` runs it, which stops at the first command that fails. */
            script?: string | undefined;
            /** File with the script, relative to the project's folder; instead of `script`. */
            scriptFile?: string | undefined;
            /** Environment variables of the scripts. `${secret:NAME}` and `${config:NAME}` in a value stand for values of the stack's configuration. */
            environment?: Record<string, string | number | boolean> | undefined;
            /** Change this number to run the step again although its script stays the same. Allowed: 1 or more. @default 1 */
            version?: number | undefined;
            /** Script that runs when the step or its host is removed. Default: none; the step's changes stay on the host. */
            undo?: string | undefined;
            /** File with the undo script; instead of `undo`. */
            undoFile?: string | undefined;
            /** Time limit for each script, in seconds. Allowed: 1 or more. @default 1800 */
            timeoutSec?: number | undefined;
        }> | undefined;
        /** Project of the host. Default: the only one. */
        project?: string | undefined;
        /** Name of the flavor, e.g. `hep2.24`. A change replaces the host. */
        flavor: string;
        /** Image of the host. Default: the only one. */
        image?: string | undefined;
        /** Key pair for the first login. Default: the only one. */
        keyPair?: string | undefined;
        /** Properties of the instance in Nova. They change in place. Default: none. */
        metadata?: Record<string, string | number | boolean> | undefined;
        /** Give a new machine its keys and `userData` on a disk, for clouds without a metadata service. Default: `false`. */
        configDrive?: boolean | undefined;
        /** Further data for cloud-init on a new machine: a text that begins with `#cloud-config`, or a script. It is not secret. Default: none. */
        userData?: string | undefined;
        /** Boot from a volume that is created from the image and deleted with the host. Default: the flavor's disk. */
        bootVolume?: {
            /** Size, in GiB. Allowed: 1 or more. */
            sizeGiB: number;
            /** Volume type of Cinder. Default: the project's. */
            type?: string | undefined;
        } | undefined;
        /** A volume that is kept when the host is replaced or removed. Default: none. */
        dataVolume?: {
            /** Size, in GiB. Allowed: 1 or more. */
            sizeGiB: number;
            /** Volume type of Cinder. Default: the project's. */
            type?: string | undefined;
            /** Mount point. @default "/data" */
            mount?: string | undefined;
            /** File system to create if the volume is blank. No other volume is formatted. @default "ext4" */
            filesystem?: "ext4" | "xfs" | undefined;
        } | undefined;
        /** Additional networks. They are attached to the running host, which is not replaced. */
        extraNetworks?: Array<{
            /** Name of the network. */
            network: string;
            /** Address in this network. A range of hosts needs a range of addresses. Default: OpenStack assigns one. */
            address?: string | undefined;
        }> | undefined;
        /** Floating IP address, at which the host is reached over SSH. Default: none. */
        floatingIp?: {
            /** Name of the external network. */
            pool: string;
        } | undefined;
    }> | undefined;
    /** Files with further hosts. Pulumi's limit of 128 KiB for the configuration does not apply to them. Default: none. */
    hostFiles?: Array<{
        /** A YAML or JSON file with the same entries as `hosts`. */
        kind: "hosts";
        /** The file, relative to the project's folder. */
        path: string;
        /** Group name for all hosts of this entry. A list of hosts can refer to the group as `"@NAME"`. Default: none. */
        group?: string | undefined;
    } | {
        /** An Ansible inventory of machines that already exist. A list of hosts can refer to its groups as `"@NAME"`. */
        kind: "ansible";
        /** The file or folder, as for `ansible -i`, relative to the project's folder. */
        path: string;
        /** The folder in which you run Ansible, relative to the project's folder. Its `group_vars` and `host_vars` are read too, as are the user, port and key in its `ansible.cfg`. Default: none. */
        playbookDir?: string | undefined;
        /** Only the hosts of these groups belong to the site. Default: all. */
        groups?: Array<string> | undefined;
        /** Which variables of the inventory hold the fields of a host. */
        variables?: {
            /** Variable with a host's `address`. Default: `ansible_host`, or else the host's name. */
            address?: string | undefined;
            /** Variable with a host's `ssh.address`. Default: none, so SSH connects to `address`. */
            sshAddress?: string | undefined;
            /** Variable with a host's `zone`. Default: none. */
            zone?: string | undefined;
            /** Variable with a host's `region`. Default: none. */
            region?: string | undefined;
            /** Variable with a host's `hostname`. Default: none. */
            hostname?: string | undefined;
            /** Variable with a host's `protect`. Default: none. */
            protect?: string | undefined;
            /** Variable with a host's `offline`. Default: none. */
            offline?: string | undefined;
        } | undefined;
    }> | undefined;
    /** The ZooKeeper ensemble. */
    zookeeper: {
        /** Server id of each member, by host name; an odd number of members. An id always stays with its host: give a new host a new id. */
        members?: Record<string, number> | undefined;
        /** An ensemble that this stack does not run; instead of `members`. */
        existing?: {
            /** `host:port` of each member. */
            servers: Array<string>;
            /** Mesos authenticates as `masters.zkUser`, with the password in the stack's secret `pulumi-mesos:zookeeper-digest`. @default true */
            authenticated?: boolean | undefined;
        } | undefined;
        /** Who may create top-level nodes. `exclusive`: only the site's own services. `shared`: every client. `auto`: `shared` as long as other clients use the ensemble, then `exclusive`. In these modes, only the site can change the root's permissions. `unmanaged` leaves the permissions alone, as with `existing`. @default "auto" */
        root?: "auto" | "exclusive" | "shared" | "unmanaged" | undefined;
        /** Server ids of former members. They must not be used again. */
        retiredIds?: Array<number> | undefined;
        /** Accept an even number of members while you add or remove some. Such an ensemble tolerates no more failures than an ensemble with one member fewer. @default false */
        allowEven?: boolean | undefined;
        /** TCP port for clients. Allowed: 1..65535. @default 2181 */
        clientPort?: number | undefined;
        /** TCP port on which the leader accepts its followers. Allowed: 1..65535. @default 2888 */
        peerPort?: number | undefined;
        /** TCP port for the election of the leader. Allowed: 1..65535. @default 3888 */
        electionPort?: number | undefined;
        /** TLS between the members, on `peerPort` and `electionPort`. The site's own authority signs a certificate for each member (see `certificates`). Needs ZooKeeper 3.5.5 or newer. `clientPort` stays plain text, because the ZooKeeper client in Mesos does not support TLS. `false`: plain text. Default: on, unless the ensemble is `existing`. */
        tls?: boolean | {
            /** `accepted`: members accept TLS and plain text, and use plain text. `offered`: they accept both, and use TLS. `required`: they refuse plain text. A running ensemble can only move one step in each `up`, from no TLS through all three modes, or back. A new one can start with any of them. @default "required" */
            mode?: "accepted" | "offered" | "required" | undefined;
        } | undefined;
        /** TCP port of the AdminServer. ZooKeeper's own default is 8080, which is also Marathon's. Default: the AdminServer is off. Allowed: 1..65535. */
        adminPort?: number | undefined;
        /** Allow snapshots and restores through the AdminServer. Needs `adminPort` and ZooKeeper 3.9.4 or newer (CVE-2025-58457). @default false */
        snapshots?: boolean | undefined;
        /** Length of a tick, in milliseconds. Allowed: 100..60000. @default 2000 */
        tickTimeMs?: number | undefined;
        /** Time limit for a follower to connect to the leader and synchronize, in ticks. Allowed: 1 or more. @default 10 */
        initLimit?: number | undefined;
        /** Maximum time that a follower may lag behind, in ticks. Allowed: 1 or more. @default 5 */
        syncLimit?: number | undefined;
        /** Maximum number of connections from one address. 0 means no limit. Allowed: 0 or more. @default 60 */
        maxClientConnections?: number | undefined;
        /** Listen for other members on all addresses of the host, not only on `address` (`quorumListenOnAllIPs`). @default false */
        listenOnAllAddresses?: boolean | undefined;
        /** Java heap, in MiB. Allowed: 64 or more. @default 512 */
        heapMiB?: number | undefined;
        /** Further options of the Java process. `heapMiB` sets `-Xms` and `-Xmx`. */
        javaOptions?: Array<string> | undefined;
        /** Further lines of `zoo.cfg` (`snapCount: 50000`). A setting that has its own field on this page is refused. */
        settings?: Record<string, string | number | boolean> | undefined;
        /** Directory for snapshots and transaction logs. @default "/var/lib/zookeeper" */
        dataDir?: string | undefined;
        /** A separate directory for transaction logs. On a running ensemble, change it together with `dataDir`. Default: `dataDir`. */
        dataLogDir?: string | undefined;
        /** Apache's binary release, `apache-zookeeper-VERSION-bin.tar.gz`, for systems without a package of ZooKeeper, such as EL. It is unpacked in `/opt/pulumi-mesos/zookeeper`. Default: none. */
        tarball?: {
            /** Location of the file: a URL (`http(s)://…`) that the hosts can reach, or a path on the machine that runs Pulumi, absolute or relative to the project's folder. */
            source: string;
            /** SHA-256 checksum of the file. A file with another checksum is not installed. `pulumi-mesos pin` adds it. */
            sha256: string;
        } | undefined;
        /** Packages with ZooKeeper's jar and a Java runtime. Debian's package `zookeeper` is not needed, and depends on a desktop. Default: `libzookeeper-java` and `openjdk-17-jre-headless`; with `tarball`, only the Java runtime. */
        packages?: Array<string> | undefined;
        /** Exact version of the first package. Default: the installed version, or the newest if none is installed. */
        version?: string | undefined;
        /** Java class path, without the configuration directory. Default: the jars of Debian's and Ubuntu's package, or those of `tarball`. */
        classPath?: string | undefined;
        /** Scripts that run on every member, after the host's own steps, in this order, before services are set up there. Each runs once, and again when its text, its environment or its `version` changes. */
        setup?: Array<{
            /** Name of the step, e.g. `cvmfs`. It must be unique among the steps of a host. */
            name: string;
            /** Script that root runs on the host. It must be safe to run more than once. The first line can name an interpreter, e.g. `#!/usr/bin/env python3`; otherwise, `sh -e` runs it, which stops at the first command that fails. */
            script?: string | undefined;
            /** File with the script, relative to the project's folder; instead of `script`. */
            scriptFile?: string | undefined;
            /** Environment variables of the scripts. `${secret:NAME}` and `${config:NAME}` in a value stand for values of the stack's configuration. */
            environment?: Record<string, string | number | boolean> | undefined;
            /** Change this number to run the step again although its script stays the same. Allowed: 1 or more. @default 1 */
            version?: number | undefined;
            /** Script that runs when the step or its host is removed. Default: none; the step's changes stay on the host. */
            undo?: string | undefined;
            /** File with the undo script; instead of `undo`. */
            undoFile?: string | undefined;
            /** Time limit for each script, in seconds. Allowed: 1 or more. @default 1800 */
            timeoutSec?: number | undefined;
        }> | undefined;
        /** Time limit for a host to become healthy after a change, in seconds. If a host exceeds it, the rollout stops. Allowed: 1 or more. @default 120 */
        healthTimeoutSec?: number | undefined;
    };
    /** The Mesos masters. */
    masters: {
        /** Hosts that run a master. There must be an odd number of them. Names, or ranges such as `alibuild[01-20]`. */
        members?: Array<string> | undefined;
        /** Masters that this stack does not run; instead of `members`. If the stack has hosts, set the credentials that they accept as the stack's secrets `pulumi-mesos:principal-agent` and `pulumi-mesos:principal-operator`. */
        existing?: {
            /** Address of each master, by name. */
            addresses: Record<string, string>;
            /** For a stack without hosts: the principal to log in as, which must be one of the site's `readers`. Its password is the stack's secret `principal-NAME`. Default: `operator`, if the stack has the secret `principal-operator`. */
            reader?: string | undefined;
            /** For a stack without hosts: use TLS, and trust these CA certificates, in PEM format. Default: plain text. */
            ca?: string | undefined;
        } | undefined;
        /** Number of registry replicas that must agree. Set it only while you add or remove masters (docs/operational-guide.md of Mesos). Default: more than half of the *masters*, floor(n/2)+1. Allowed: 1 or more. */
        quorum?: number | undefined;
        /** TCP port of the masters. Allowed: 1..65535. @default 5050 */
        port?: number | undefined;
        /** TLS between masters, agents, executors and frameworks. The site's own authority signs a certificate for each host (see `certificates`). `false`: plain text. Default: on, unless the masters are `existing`. */
        tls?: boolean | {
            /** `required`: refuse plain text. `offered`: use TLS with peers that support it, and plain text with others. A running site can only move one step in each `up`: from no TLS to `offered` to `required`, or back. Default: `required`, or `offered` if a pool has the containerizer `docker`. */
            mode?: "offered" | "required" | undefined;
            /** Additional names and addresses of the masters, e.g. of a proxy in front of them. A certificate always has its host's name and address. */
            names?: Array<string> | undefined;
        } | undefined;
        /** Directory of the registry (replicated log), which is the masters' only state. @default "/var/lib/mesos/master" */
        workDir?: string | undefined;
        /** Path of the masters in ZooKeeper. @default "/mesos" */
        zkPath?: string | undefined;
        /** User of the masters in ZooKeeper; its password is the secret `zookeeper-digest`. Do not change the user later, because it owns the masters' nodes. @default "mesos" */
        zkUser?: string | undefined;
        /** Timeout of the ZooKeeper sessions of masters and agents, in seconds. Allowed: 1 or more. @default 10 */
        zkSessionTimeoutSec?: number | undefined;
        /** Time limit for a new leader to read the registry, in seconds. A leader that was elected while another master restarted may wait this long in vain, and the site has no leader meanwhile. A registry on slow disks may need more. Default: 60. Allowed: 1 or more. */
        registryFetchTimeoutSec?: number | undefined;
        /** Time limit for writing the registry, in seconds. Allowed: 1 or more. @default 20 */
        registryStoreTimeoutSec?: number | undefined;
        /** Let masters that have lost their data begin a new registry by themselves, and so form an empty cluster. With `false`, they begin a new registry only when `up` starts them. @default false */
        logAutoInitialize?: boolean | undefined;
        /** Time limit for an agent to answer a ping, in seconds. Allowed: 1 or more. @default 15 */
        agentPingTimeoutSec?: number | undefined;
        /** Number of unanswered pings after which an agent is unreachable. Multiplied by `agentPingTimeoutSec`, it must exceed `zkSessionTimeoutSec`. Allowed: 1 or more. @default 5 */
        maxAgentPingTimeouts?: number | undefined;
        /** Time limit for agents to register with a new leader, in seconds. Allowed: 600 or more. @default 600 */
        agentReregisterTimeoutSec?: number | undefined;
        /** Maximum share of agents that a new leader may remove because they have not registered, in percent. If more are missing, every new leader stops instead, so keep it above the share of the largest zone. Default: 100. Allowed: 0..100. */
        recoveryAgentRemovalLimitPercent?: number | undefined;
        /** Number of completed frameworks that are kept in memory. Allowed: 0 or more. @default 50 */
        maxCompletedFrameworks?: number | undefined;
        /** Number of completed tasks that are kept in memory for each framework. Allowed: 0 or more. @default 200 */
        maxCompletedTasksPerFramework?: number | undefined;
        /** Offer agents with GPUs only to frameworks that ask for GPUs. @default true */
        filterGpuResources?: boolean | undefined;
        /** Additional Mesos flags, by their names without dashes (`offer_timeout: 30secs`). A flag that has its own field on this page is refused, and so are misspelt names and values with which Mesos would not start. Flags that exist only in other builds of Mesos are passed on with a warning. `${secret:NAME}` in a value stands for a secret of the stack. */
        flags?: Record<string, string | number | boolean> | undefined;
        /** Scripts that run on every host with a master, after the host's own steps, in this order, before services are set up there. Each runs once, and again when its text, its environment or its `version` changes. */
        setup?: Array<{
            /** Name of the step, e.g. `cvmfs`. It must be unique among the steps of a host. */
            name: string;
            /** Script that root runs on the host. It must be safe to run more than once. The first line can name an interpreter, e.g. `#!/usr/bin/env python3`; otherwise, `sh -e` runs it, which stops at the first command that fails. */
            script?: string | undefined;
            /** File with the script, relative to the project's folder; instead of `script`. */
            scriptFile?: string | undefined;
            /** Environment variables of the scripts. `${secret:NAME}` and `${config:NAME}` in a value stand for values of the stack's configuration. */
            environment?: Record<string, string | number | boolean> | undefined;
            /** Change this number to run the step again although its script stays the same. Allowed: 1 or more. @default 1 */
            version?: number | undefined;
            /** Script that runs when the step or its host is removed. Default: none; the step's changes stay on the host. */
            undo?: string | undefined;
            /** File with the undo script; instead of `undo`. */
            undoFile?: string | undefined;
            /** Time limit for each script, in seconds. Allowed: 1 or more. @default 1800 */
            timeoutSec?: number | undefined;
        }> | undefined;
        /** Time limit for a host to become healthy after a change, in seconds. If a host exceeds it, the rollout stops. Allowed: 1 or more. @default 300 */
        healthTimeoutSec?: number | undefined;
    };
    /** Agent pools by name. */
    pools?: Record<string, {
        /** Hosts of the pool. Names, or ranges such as `alibuild[01-20]`. */
        hosts: Array<string>;
        /** Makes the pool elastic: its `hosts`, all on OpenStack, exist only while work needs them. Needs `autoscaler`. Default: all hosts always exist. */
        autoscale?: {
            /** Number of machines that the pool always has. Allowed: 0 or more. @default 0 */
            min?: number | undefined;
            /** Largest number of machines, except while `up` replaces them. The pool's `hosts` must name at least as many. Allowed: 1 or more. */
            max: number;
            /** Time without tasks after which an agent is drained and its machine deleted, in seconds. Allowed: 1 or more. @default 600 */
            idleSec?: number | undefined;
            /** Time for which work must wait before machines are added, in seconds. Allowed: 0 or more. @default 60 */
            waitSec?: number | undefined;
            /** Pause after each change of the pool, and after each failed attempt, in seconds. Allowed: 1 or more. @default 120 */
            cooldownSec?: number | undefined;
            /** When the image changes, running machines keep the old image, and only new machines get the new one. Default: `up` replaces the running machines. */
            keepOldImages?: boolean | undefined;
        } | undefined;
        /** How Mesos is installed on the pool's hosts. Default: as on the whole site. */
        distribution?: {
            /** A package from an apt repository. */
            kind: "apt";
            /** One or more lines for `sources.list`, e.g. `deb https://repo.example.org/mesos ./`. Default: none; the hosts already have the repository. */
            repository?: string | undefined;
            /** OpenPGP key that signs the repository: an `https` URL that the hosts can reach, or the ASCII-armored key itself. Default: the keys that the hosts already trust. */
            key?: string | undefined;
            /** Name of the package. Default: `mesos`, or `aventer-mesos` for clusterd. */
            package?: string | undefined;
            /** Exact version. Default: the installed version, or the newest if none is installed. */
            version?: string | undefined;
            /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
            launcherDir?: string | undefined;
            /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
            binDir?: string | undefined;
            /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
            flavour?: "apache" | "clusterd" | undefined;
        } | {
            /** A package from a dnf repository. */
            kind: "dnf";
            /** Base URL, e.g. `https://repo.example.org/el/$releasever/$basearch`. Default: none; the hosts already have the repository. */
            repository?: string | undefined;
            /** OpenPGP key that signs the repository: an `https` URL that the hosts can reach, or the ASCII-armored key itself. Default: the keys that the hosts already trust. */
            key?: string | undefined;
            /** Name of the package. Default: `mesos`, or `aventer-mesos` for clusterd. */
            package?: string | undefined;
            /** Exact version. Default: the installed version, or the newest if none is installed. */
            version?: string | undefined;
            /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
            launcherDir?: string | undefined;
            /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
            binDir?: string | undefined;
            /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
            flavour?: "apache" | "clusterd" | undefined;
        } | {
            /** A single .deb or .rpm file. */
            kind: "package";
            /** Location of the file: a URL (`http(s)://…`) that the hosts can reach, or a path on the machine that runs Pulumi, absolute or relative to the project's folder. */
            source: string;
            /** SHA-256 checksum of the file. A file with another checksum is not installed. `pulumi-mesos pin` adds it. */
            sha256: string;
            /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
            launcherDir?: string | undefined;
            /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
            binDir?: string | undefined;
            /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
            flavour?: "apache" | "clusterd" | undefined;
        } | {
            /** An archive of a built tree, unpacked under a prefix. */
            kind: "tarball";
            /** Location of the file: a URL (`http(s)://…`) that the hosts can reach, or a path on the machine that runs Pulumi, absolute or relative to the project's folder. */
            source: string;
            /** SHA-256 checksum of the file. A file with another checksum is not installed. `pulumi-mesos pin` adds it. */
            sha256: string;
            /** Directory in which the archive is unpacked. @default "/opt/mesos" */
            prefix?: string | undefined;
            /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
            launcherDir?: string | undefined;
            /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
            binDir?: string | undefined;
            /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
            flavour?: "apache" | "clusterd" | undefined;
        } | {
            /** Mesos is already on the hosts. Nothing is installed. */
            kind: "installed";
            /** Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`. */
            launcherDir?: string | undefined;
            /** Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`. */
            binDir?: string | undefined;
            /** `apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks. @default "apache" */
            flavour?: "apache" | "clusterd" | undefined;
        } | undefined;
        /** Resources that each agent offers. They are always set explicitly: Mesos would measure other values after a change of the machine, and then refuse the agent. */
        resources: {
            /** CPUs. Allowed: more than 0. */
            cpus: number;
            /** Memory, in MiB. Allowed: 32 or more. */
            memMiB: number;
            /** Disk space, in MiB. Allowed: 1 or more. */
            diskMiB: number;
            /** Disks in addition to `diskMiB`. Each is used for persistent volumes of the same `type`. You can add disks in place. Default: none. */
            disks?: Array<{
                /** Path of the disk on the hosts. */
                path: string;
                /** Size, in MiB. Allowed: 1 or more. */
                sizeMiB: number;
                /** `mount`: a mounted file system that one volume takes as a whole. Mesos deletes everything on it when the volume is destroyed. `path`: a directory that several volumes share. @default "mount" */
                type?: "mount" | "path" | undefined;
            }> | undefined;
            /** GPUs. Default: none. Allowed: 0 or more. */
            gpus?: number | undefined;
            /** Ports, as inclusive ranges. @default ["31000-32000"] */
            ports?: Array<string> | undefined;
        };
        /** Attributes of the agents, for the placement constraints of frameworks: text, numbers, or ranges such as `[1-5]`. Mesos removes spaces from text, and leading zeros from numbers. You can add attributes and extend ranges in place; any other change drains the agent and gives it a new id. */
        attributes?: Record<string, string | number> | undefined;
        /** Settings that differ on some hosts, by name, range or `@GROUP`. If several entries match a host, the entry that matches the fewest of the pool's hosts takes precedence. */
        overrides?: Record<string, {
            /** Only for an entry `"@NAME"`: the hosts that the entry applies to, instead of the members of the group NAME in `hostFiles`. Names, or ranges such as `alibuild[01-20]`. */
            hosts?: Array<string> | undefined;
            /** Differences from the pool's resources. */
            resources?: {
                /** CPUs. Allowed: more than 0. */
                cpus?: number | undefined;
                /** Memory, in MiB. Allowed: 32 or more. */
                memMiB?: number | undefined;
                /** Disk space, in MiB. Allowed: 1 or more. */
                diskMiB?: number | undefined;
                /** Further disks, for persistent volumes. */
                disks?: Array<{
                    /** Path of the disk on the hosts. */
                    path: string;
                    /** Size, in MiB. Allowed: 1 or more. */
                    sizeMiB: number;
                    /** `mount`: a mounted file system that one volume takes as a whole. Mesos deletes everything on it when the volume is destroyed. `path`: a directory that several volumes share. @default "mount" */
                    type?: "mount" | "path" | undefined;
                }> | undefined;
                /** GPUs. Allowed: 0 or more. */
                gpus?: number | undefined;
                /** Ports, as inclusive ranges. */
                ports?: Array<string> | undefined;
            } | undefined;
            /** Attributes in addition to the pool's, or instead of them. */
            attributes?: Record<string, string | number> | undefined;
            /** `drained`: the agents keep running, but get no new tasks; services are started elsewhere, and all other tasks must end within `drainGraceSec`. `active` puts the agents back into service. */
            state?: "active" | "drained" | undefined;
        }> | undefined;
        /** `drained`: the agents keep running, but get no new tasks; services are started elsewhere, and all other tasks must end within `drainGraceSec`. `active` puts the agents back into service. @default "active" */
        state?: "active" | "drained" | undefined;
        /** System users that tasks run as. They are created on every host of the pool. */
        users?: Array<{
            /** Login name. */
            name: string;
            /** Fixed uid, for tasks that share files between hosts. Default: the host assigns one. Allowed: 1 or more. */
            uid?: number | undefined;
        }> | undefined;
        /** Packages that tasks need, from the hosts' package manager, e.g. `coop-computing-tools`. */
        packages?: Array<string> | undefined;
        /** Number of hosts that may be out of service at the same time during a change. Allowed: 1 or more. @default 1 */
        maxUnavailable?: number | undefined;
        /** Number of hosts that `up` and `refresh` may fail to reach. Their changes stay pending, and everything else is done. If more hosts do not answer, the run fails. Default: a tenth of the pool's hosts, rounded up. Allowed: 0 or more. */
        maxUnreachable?: number | undefined;
        /** How long a drain waits for running jobs and builds before it ends them, in seconds. Allowed: 0 or more. @default 600 */
        drainGraceSec?: number | undefined;
        /** TCP port of the agents. Allowed: 1..65535. @default 5051 */
        port?: number | undefined;
        /** Directory for sandboxes, the fetcher's cache and images. If the hosts have a data volume, its mount point. @default "/var/lib/mesos" */
        dataDir?: string | undefined;
        /** Directory for sandboxes and checkpoints. Default: `<dataDir>/agent`. */
        workDir?: string | undefined;
        /** Directory for state that need not survive a reboot. @default "/run/mesos" */
        runtimeDir?: string | undefined;
        /** Containerizers, in order of preference. @default ["mesos"] */
        containerizers?: Array<"mesos" | "docker"> | undefined;
        /** Isolators of the Mesos containerizer, or of modules that `flags` loads. Mesos' own default (`posix/…`) enforces no limits. @default ["cgroups/cpu","cgroups/mem","filesystem/linux","namespaces/pid","disk/du"] */
        isolation?: Array<string> | undefined;
        /** Launcher of the Mesos containerizer. `linux` uses cgroups to find every process of a task. @default "linux" */
        launcher?: "linux" | "posix" | undefined;
        /** Types of images that the Mesos containerizer accepts. `docker` adds the isolator `docker/runtime`. */
        imageProviders?: Array<"docker" | "appc"> | undefined;
        /** Logins with which the agents pull images, by the registry's `HOST` or `HOST:PORT` as it appears in image names; `docker.io` for Docker Hub. */
        registries?: Record<string, {
            /** Name of the stack's secret that holds `USER:PASSWORD`: `pulumi-mesos config set --secret NAME`. */
            loginSecret: string;
        }> | undefined;
        /** Role for which all resources of the agents are reserved. With `*`, they are not reserved. @default "*" */
        defaultRole?: string | undefined;
        /** Parent cgroup of all tasks. @default "mesos" */
        cgroupsRoot?: string | undefined;
        /** Make `cpus` a limit, not only a weight. @default true */
        cgroupsEnableCfs?: boolean | undefined;
        /** Run executors in a systemd slice of their own. Turn this off if the host is a container itself. Default: `true`; `false` for clusterd, which does not start with it. */
        systemdSupport?: boolean | undefined;
        /** Kill a task that writes more than the disk space it asked for. Needs the isolator `disk/du`. @default true */
        enforceDiskQuota?: boolean | undefined;
        /** Run each task as the user that it names, who must exist on the host. @default true */
        switchUser?: boolean | undefined;
        /** Time limit for an executor to start, including the download of its image, in seconds. Allowed: 1 or more. @default 300 */
        executorRegistrationTimeoutSec?: number | undefined;
        /** Time for which executors wait for their agent to restart before they exit, in seconds. Allowed: 1 or more. @default 900 */
        recoveryTimeoutSec?: number | undefined;
        /** Time for which sandboxes of ended tasks are kept, in hours. Allowed: 1 or more. @default 168 */
        gcDelayHours?: number | undefined;
        /** Share of the disk that should stay free, from 0 to 1. The fuller the disk, the earlier sandboxes are deleted. Allowed: 0..1. @default 0.1 */
        gcDiskHeadroom?: number | undefined;
        /** Rotation of each task's stdout and stderr, which count against its `disk`. `false` keeps all output. Default: `{maxMiB: 2, files: 4}`, unless `flags` has a `container_logger`. */
        taskOutput?: false | {
            /** Size of each file, in MiB. Allowed: 1 or more. @default 2 */
            maxMiB?: number | undefined;
            /** Files for each stream, including the current one. Allowed: 2..100. @default 4 */
            files?: number | undefined;
        } | undefined;
        /** Share of the disk that should stay free, from 0 to 1. When less is free, pulled images that no container uses are removed; 0 keeps them all. Default: 0.2. Allowed: 0..1. */
        imageDiskHeadroom?: number | undefined;
        /** After changing an agent, run a short task with each containerizer, and stop the rollout if it fails. @default true */
        testTasks?: boolean | undefined;
        /** Size of the fetcher's cache, in MiB. Allowed: 1 or more. @default 2048 */
        fetcherCacheMiB?: number | undefined;
        /** Additional Mesos flags, by their names without dashes (`offer_timeout: 30secs`). A flag that has its own field on this page is refused, and so are misspelt names and values with which Mesos would not start. Flags that exist only in other builds of Mesos are passed on with a warning. `${secret:NAME}` in a value stands for a secret of the stack. */
        flags?: Record<string, string | number | boolean> | undefined;
        /** Scripts that run on every host of the pool, after the host's own steps, in this order, before services are set up there. Each runs once, and again when its text, its environment or its `version` changes. */
        setup?: Array<{
            /** Name of the step, e.g. `cvmfs`. It must be unique among the steps of a host. */
            name: string;
            /** Script that root runs on the host. It must be safe to run more than once. The first line can name an interpreter, e.g. `#!/usr/bin/env python3`; otherwise, `sh -e` runs it, which stops at the first command that fails. */
            script?: string | undefined;
            /** File with the script, relative to the project's folder; instead of `script`. */
            scriptFile?: string | undefined;
            /** Environment variables of the scripts. `${secret:NAME}` and `${config:NAME}` in a value stand for values of the stack's configuration. */
            environment?: Record<string, string | number | boolean> | undefined;
            /** Change this number to run the step again although its script stays the same. Allowed: 1 or more. @default 1 */
            version?: number | undefined;
            /** Script that runs when the step or its host is removed. Default: none; the step's changes stay on the host. */
            undo?: string | undefined;
            /** File with the undo script; instead of `undo`. */
            undoFile?: string | undefined;
            /** Time limit for each script, in seconds. Allowed: 1 or more. @default 1800 */
            timeoutSec?: number | undefined;
        }> | undefined;
        /** Time limit for a host to become healthy after a change, in seconds. If a host exceeds it, the rollout stops. Allowed: 1 or more. @default 300 */
        healthTimeoutSec?: number | undefined;
    }> | undefined;
    /** The service that resizes pools with `autoscale`. */
    autoscaler?: {
        /** Host that runs the autoscaler. It holds the site's credentials, so it must not be an agent. */
        host: string;
        /** Checkout of the site's repository on the host: the folder of Pulumi.yaml. */
        directory: string;
        /** Name of this stack. Default: the selected stack of the checkout, or its only one. */
        stack?: string | undefined;
        /** A command `pulumi-mesos` that you install and upgrade on the host yourself. Default: `up` copies the autoscaler of the installed version. */
        program?: string | undefined;
        /** Shell command that updates the checkout, e.g. `git pull --ff-only`. It runs in `directory` when the autoscaler starts and before each change. Default: none. */
        update?: string | undefined;
        /** Existing user that owns the checkout and runs the autoscaler. @default "autoscaler" */
        user?: string | undefined;
        /** Existing file on the host with the variables for the backend, the passphrase and OpenStack, one `NAME=value` per line. @default "/etc/pulumi-mesos-autoscaler.env" */
        environmentFile?: string | undefined;
        /** TCP port of the autoscaler's page, metrics and health check. Allowed: 1..65535. @default 9110 */
        port?: number | undefined;
        /** Interval at which queues and agents are read, in seconds. Allowed: 1 or more. @default 15 */
        pollSec?: number | undefined;
        /** Time limit for a host to become healthy after a change, in seconds. If a host exceeds it, the rollout stops. Allowed: 1 or more. @default 120 */
        healthTimeoutSec?: number | undefined;
    } | undefined;
    /** Frameworks by principal. */
    frameworks?: Record<string, {
        /** Roles under which the framework may register. @default ["*"] */
        roles?: Array<string> | undefined;
        /** System users that its tasks may run as. The first is used for tasks that do not specify a user. Default: `task-PRINCIPAL`, which the pools create; `nobody` with `taskUsers: shared`. */
        users?: Array<string> | undefined;
        /** Let the framework reserve resources and create volumes in its roles, and release its own. @default true */
        reserve?: boolean | undefined;
        /** Let the framework read its tasks from the masters, as mesos-compose does. Mesos grants this by user, so it also sees other frameworks of its `users`. @default false */
        viewTasks?: boolean | undefined;
        /** A relay that logs in for the framework, which then uses `127.0.0.1:505` as its master and needs no secret. Its hosts also get the scheduler driver for Java. */
        relay?: {
            /** Hosts on which the framework's scheduler runs. Names, or ranges such as `alibuild[01-20]`. */
            hosts: Array<string>;
            /** Users of these hosts that get the framework's rights, by name or id. They are not created. */
            users: Array<string | number>;
            /** TCP port of the relay. It must be below 1024, so that no unprivileged user can listen on it and pose as the relay. Allowed: 1..65535. @default 505 */
            port?: number | undefined;
            /** Ranges of ports at which tasks connect to the scheduler. Security groups open them to the site's hosts. */
            schedulerPorts?: Array<string> | undefined;
            /** Time limit for a host to become healthy after a change, in seconds. If a host exceeds it, the rollout stops. Allowed: 1 or more. @default 120 */
            healthTimeoutSec?: number | undefined;
        } | undefined;
    }> | undefined;
    /** Read-only principals by name, for proxies and dashboards. */
    readers?: Record<string, {
        /** Also let the reader read the agents' containers and metrics. Agents restart in place to load its secret. @default true */
        agents?: boolean | undefined;
        /** System users whose tasks' sandboxes and executors it may read, as `logs` does. Both may hold secrets. Default: none. */
        sandboxes?: Array<string> | undefined;
    }> | undefined;
    /** Marathon, which runs the apps. Their definitions are in the folders listed under `apps`. */
    marathon?: {
        /** Marathon servers that this stack does not run; instead of `members`. */
        existing?: {
            /** URLs of all Marathon servers, e.g. `http://10.0.0.1:8080`. Behind a reverse proxy, they may have a path. The leader is found automatically. */
            urls: Array<string>;
            /** User for HTTP basic authentication. Default: none. */
            user?: string | undefined;
            /** Name of the stack's secret that holds the password (`pulumi-mesos config set --secret NAME`). */
            passwordSecret?: string | undefined;
            /** Certificates, in PEM format, of the authorities that may have signed the certificates of `https` servers. Default: the public authorities that Node.js trusts. */
            ca?: string | undefined;
            /** The load balancers that another stack runs for this Marathon, by the URLs of their `healthPort`, e.g. `http://10.0.0.5:8405`. `up`, `status` and `why` ask them whether they serve the apps. Default: none. */
            loadBalancers?: Array<string> | undefined;
        } | undefined;
        /** Hosts that run Marathon. One server leads, the others stand by. Names, or ranges such as `alibuild[01-20]`. */
        members?: Array<string> | undefined;
        /** Package from the hosts' package manager. It must not start any service itself. */
        package?: {
            /** Name of the package. @default "marathon" */
            name?: string | undefined;
            /** Exact version. Default: the installed version, or the newest if none is installed. */
            version?: string | undefined;
        } | undefined;
        /** System user that the service runs as. It is created on the service's hosts. @default "marathon" */
        systemUser?: string | undefined;
        /** Principal of the framework, declared under `frameworks`. @default "marathon" */
        principal?: string | undefined;
        /** User of tasks whose definition names none. It must be one of the principal's users. Default: the first of these users. */
        user?: string | undefined;
        /** Name of the framework in Mesos. @default "marathon" */
        frameworkName?: string | undefined;
        /** Path of the framework's state in ZooKeeper. Do not change it later: the framework would start without its state. @default "/marathon" */
        zkPath?: string | undefined;
        /** Marathon's release archive, instead of `package`. It is unpacked in `/opt/pulumi-mesos/marathon`; Java and Mesos' library are installed with it. Default: none. */
        tarball?: {
            /** Location of the file: a URL (`http(s)://…`) that the hosts can reach, or a path on the machine that runs Pulumi, absolute or relative to the project's folder. */
            source: string;
            /** SHA-256 checksum of the file. A file with another checksum is not installed. `pulumi-mesos pin` adds it. */
            sha256: string;
        } | undefined;
        /** An image with Marathon, instead of `package`. One folder of it is installed like `tarball`, without Docker. Default: none. */
        image?: {
            /** Name of the image, `[REGISTRY/]REPOSITORY[:TAG]`; Docker Hub if it names no registry. The hosts must reach the registry over HTTPS, and trust its certificate. */
            source: string;
            /** Digest of the image's manifest or index, without `sha256:`. It decides what is installed, whatever the tag refers to. `pulumi-mesos pin` adds it. */
            sha256: string;
            /** Folder of the image that has the release's `bin` and `lib`. @default "/marathon" */
            folder?: string | undefined;
            /** Name of the stack's secret that holds `USER:PASSWORD` for the registry. Default: no login. */
            loginSecret?: string | undefined;
        } | undefined;
        /** A .deb or .rpm file with Marathon, instead of `package`. Default: none. */
        packageFile?: {
            /** Location of the file: a URL (`http(s)://…`) that the hosts can reach, or a path on the machine that runs Pulumi, absolute or relative to the project's folder. */
            source: string;
            /** SHA-256 checksum of the file. A file with another checksum is not installed. `pulumi-mesos pin` adds it. */
            sha256: string;
        } | undefined;
        /** How Marathon talks to Mesos: `native` through the Java bindings of `libmesos.so`, `http` through this project's driver. `auto` uses the bindings on hosts that have them. @default "auto" */
        mesosDriver?: "auto" | "http" | "native" | undefined;
        /** Path of a `libmesos.so` with Java bindings, for the native driver. Default: that of the host's `distribution`. */
        mesosLibrary?: string | undefined;
        /** Largest heap of Marathon's Java process, MiB. Default: a quarter of the host's memory. Allowed: 128 or more. */
        heapMiB?: number | undefined;
        /** Further options of the Java process. `heapMiB` sets `-Xmx`. */
        javaOptions?: Array<string> | undefined;
        /** Let Marathon write whole definitions to the journal, with their secrets. Default: false. */
        logDefinitions?: boolean | undefined;
        /** TCP port of Marathon. Allowed: 1..65535. @default 8080 */
        port?: number | undefined;
        /** Serve HTTPS on `port`, and no HTTP. `false`: serve HTTP. Default: on, unless the servers are `existing`. */
        tls?: boolean | {
            /** `site`: the site's own authority signs a certificate for each member (see `certificates`). `given`: use `certificate`. Default: `given` if there is a `certificate`, otherwise `site`. */
            issuer?: "site" | "given" | undefined;
            /** Additional names and addresses of the servers, e.g. of a proxy in front of them. A certificate always has its host's name and address. */
            names?: Array<string> | undefined;
            /** Your own certificate for the servers in PEM format, followed by any intermediate certificates. All members share it, so it must contain the address of each. */
            certificate?: string | undefined;
            /** Name of the stack's secret that holds the certificate's private key, in PEM format and without a passphrase (`pulumi-mesos config set --secret NAME < key.pem`). */
            keySecret?: string | undefined;
            /** Certificates, in PEM format, of the authorities that may have signed the certificate. Default: the public authorities that Node.js trusts. */
            ca?: string | undefined;
        } | undefined;
        /** TCP port to which the leading master and the agents connect back. Allowed: 1..65535. @default 15101 */
        libprocessPort?: number | undefined;
        /** Additional settings, by the names of their environment variables in lower case and without the prefix (`max_running_deployments: 50`). A setting that has its own field on this page is refused. */
        settings?: Record<string, string | number | boolean> | undefined;
        /** Time limit for a host to become healthy after a change, in seconds. If a host exceeds it, the rollout stops. Allowed: 1 or more. @default 180 */
        healthTimeoutSec?: number | undefined;
        /** Path of the program. Default: the program in `tarball` or `image`; with a package, `/usr/share/marathon/bin/marathon` as in Marathon's own package, or `/usr/bin/marathon` if that does not exist. With the default, Mesos is installed as well, for its library. */
        program?: string | undefined;
        /** Maximum downtime of Marathon before Mesos kills its tasks and removes the framework, in seconds. Allowed: 1 or more. @default 604800 */
        failoverTimeoutSec?: number | undefined;
        /** Protect the HTTP API with a generated password. Only with `members`. @default true */
        authentication?: boolean | undefined;
        /** Marathon's `--mesos_role`. It is used to check definitions before the server answers. Default: with `members`, the principal's first role; with `existing`, the server's own value. */
        role?: string | undefined;
        /** Marathon's `--enable_features`. Default: the server's own value. */
        features?: Array<string> | undefined;
        /** Add `task_killing` to the features, so that tasks get no new requests while they stop. Only with `members`. Default: true. */
        taskKilling?: boolean | undefined;
        /** Marathon's `--default_network_name`. Default: the server's own value. */
        defaultNetworkName?: string | undefined;
        /** Time limit for a deployment, in seconds. Allowed: 1 or more. @default 600 */
        timeoutSec?: number | undefined;
        /** What to do with a deployment that exceeds `timeoutSec`: let it continue, or return to the previous version. Default: `rollBack`. */
        onFailure?: "keep" | "rollBack" | undefined;
        /** With `rollBack`, an update is given up early when its tasks have kept failing for this many seconds and none is healthy; 0 waits for `timeoutSec`. Default: 60. Allowed: 0 or more. */
        crashLoopSec?: number | undefined;
        /** Ids of declared apps and pods that another stack may take over. Once `up` has deployed this list, removing a listed app or pod from this stack leaves it running (docs/teams.md). Default: none. */
        handOver?: Array<string> | undefined;
        /** Groups that belong to this stack. Apps that run in them without being declared are reported, but never deleted. */
        groups?: Record<string, {
            /** Apps in the group use its name as their role. Only for top-level groups. */
            enforceRole?: boolean | undefined;
            /** Groups or apps that must run first. */
            dependencies?: Array<string> | undefined;
        }> | undefined;
    } | undefined;
    /** Metronome, which runs the jobs. Their definitions are in the folders listed under `jobs`. */
    metronome?: {
        /** Metronome servers that this stack does not run; instead of `members`. */
        existing?: {
            /** URLs of all Metronome servers, e.g. `http://10.0.0.1:9000`. Behind a reverse proxy, they may have a path. The leader is found automatically. */
            urls: Array<string>;
            /** User for HTTP basic authentication. Default: none. */
            user?: string | undefined;
            /** Name of the stack's secret that holds the password (`pulumi-mesos config set --secret NAME`). */
            passwordSecret?: string | undefined;
            /** Certificates, in PEM format, of the authorities that may have signed the certificates of `https` servers. Default: the public authorities that Node.js trusts. */
            ca?: string | undefined;
        } | undefined;
        /** Hosts that run Metronome. One server leads, the others stand by. Names, or ranges such as `alibuild[01-20]`. */
        members?: Array<string> | undefined;
        /** Package from the hosts' package manager. It must not start any service itself. */
        package?: {
            /** Name of the package. @default "metronome" */
            name?: string | undefined;
            /** Exact version. Default: the installed version, or the newest if none is installed. */
            version?: string | undefined;
        } | undefined;
        /** System user that the service runs as. It is created on the service's hosts. @default "metronome" */
        systemUser?: string | undefined;
        /** Principal of the framework, declared under `frameworks`. @default "metronome" */
        principal?: string | undefined;
        /** User of tasks whose definition names none. It must be one of the principal's users. Default: the first of these users. */
        user?: string | undefined;
        /** Name of the framework in Mesos. @default "metronome" */
        frameworkName?: string | undefined;
        /** Path of the framework's state in ZooKeeper. Do not change it later: the framework would start without its state. @default "/metronome" */
        zkPath?: string | undefined;
        /** Metronome's release archive, instead of `package`. It is unpacked in `/opt/pulumi-mesos/metronome`; Java and Mesos' library are installed with it. Default: none. */
        tarball?: {
            /** Location of the file: a URL (`http(s)://…`) that the hosts can reach, or a path on the machine that runs Pulumi, absolute or relative to the project's folder. */
            source: string;
            /** SHA-256 checksum of the file. A file with another checksum is not installed. `pulumi-mesos pin` adds it. */
            sha256: string;
        } | undefined;
        /** An image with Metronome, instead of `package`. One folder of it is installed like `tarball`, without Docker. Default: none. */
        image?: {
            /** Name of the image, `[REGISTRY/]REPOSITORY[:TAG]`; Docker Hub if it names no registry. The hosts must reach the registry over HTTPS, and trust its certificate. */
            source: string;
            /** Digest of the image's manifest or index, without `sha256:`. It decides what is installed, whatever the tag refers to. `pulumi-mesos pin` adds it. */
            sha256: string;
            /** Folder of the image that has the release's `bin` and `lib`. @default "/metronome" */
            folder?: string | undefined;
            /** Name of the stack's secret that holds `USER:PASSWORD` for the registry. Default: no login. */
            loginSecret?: string | undefined;
        } | undefined;
        /** A .deb or .rpm file with Metronome, instead of `package`. Default: none. */
        packageFile?: {
            /** Location of the file: a URL (`http(s)://…`) that the hosts can reach, or a path on the machine that runs Pulumi, absolute or relative to the project's folder. */
            source: string;
            /** SHA-256 checksum of the file. A file with another checksum is not installed. `pulumi-mesos pin` adds it. */
            sha256: string;
        } | undefined;
        /** How Metronome talks to Mesos: `native` through the Java bindings of `libmesos.so`, `http` through this project's driver. `auto` uses the bindings on hosts that have them. @default "auto" */
        mesosDriver?: "auto" | "http" | "native" | undefined;
        /** Path of a `libmesos.so` with Java bindings, for the native driver. Default: that of the host's `distribution`. */
        mesosLibrary?: string | undefined;
        /** Largest heap of Metronome's Java process, MiB. Default: a quarter of the host's memory. Allowed: 128 or more. */
        heapMiB?: number | undefined;
        /** Further options of the Java process. `heapMiB` sets `-Xmx`. */
        javaOptions?: Array<string> | undefined;
        /** Let Metronome write whole definitions to the journal, with their secrets. Default: false. */
        logDefinitions?: boolean | undefined;
        /** TCP port of Metronome. Allowed: 1..65535. @default 9000 */
        port?: number | undefined;
        /** Serve HTTPS on `port`, and no HTTP. `false`: serve HTTP. Default: on, unless the servers are `existing`. */
        tls?: boolean | {
            /** `site`: the site's own authority signs a certificate for each member (see `certificates`). `given`: use `certificate`. Default: `given` if there is a `certificate`, otherwise `site`. */
            issuer?: "site" | "given" | undefined;
            /** Additional names and addresses of the servers, e.g. of a proxy in front of them. A certificate always has its host's name and address. */
            names?: Array<string> | undefined;
            /** Your own certificate for the servers in PEM format, followed by any intermediate certificates. All members share it, so it must contain the address of each. */
            certificate?: string | undefined;
            /** Name of the stack's secret that holds the certificate's private key, in PEM format and without a passphrase (`pulumi-mesos config set --secret NAME < key.pem`). */
            keySecret?: string | undefined;
            /** Certificates, in PEM format, of the authorities that may have signed the certificate. Default: the public authorities that Node.js trusts. */
            ca?: string | undefined;
        } | undefined;
        /** TCP port to which the leading master and the agents connect back. Allowed: 1..65535. @default 15201 */
        libprocessPort?: number | undefined;
        /** Additional settings, by the names of their environment variables in lower case and without the prefix (`max_running_deployments: 50`). A setting that has its own field on this page is refused. */
        settings?: Record<string, string | number | boolean> | undefined;
        /** Time limit for a host to become healthy after a change, in seconds. If a host exceeds it, the rollout stops. Allowed: 1 or more. @default 180 */
        healthTimeoutSec?: number | undefined;
        /** Who may connect to Metronome, which has no password. Only with `members`. */
        access?: {
            /** Admit only administrators, `networks` and the services that need Metronome, and refuse all tasks. With `false`, Metronome's port is as open as Marathon's. @default true */
            restricted?: boolean | undefined;
            /** Networks that may run jobs, besides `firewall.admins`. Agents in them stay excluded, unless one is listed as `ADDRESS/32`. Default: none; on bare metal, `up` and the other commands connect through SSH. */
            networks?: Array<string> | undefined;
            /** Additional users who may connect from an admitted host that also runs tasks. Root, the SSH user and the site's services need not be listed. */
            users?: Array<string> | undefined;
        } | undefined;
        /** Path of the program. Default: that of `tarball` or `image`, or `/usr/bin/metronome`. */
        program?: string | undefined;
        /** Role of the framework. Only with `members`. Default: the principal's first role. */
        role?: string | undefined;
    } | undefined;
    /** HAProxy for Marathon's apps. It follows the apps' labels and tasks. */
    loadBalancer?: {
        /** Hosts that run HAProxy. Each of them serves all apps. Names, or ranges such as `alibuild[01-20]`. */
        hosts: Array<string>;
        /** A free address in the subnet of these hosts. keepalived assigns the address to one of the hosts, and moves it to another when that host stops. Default: none. */
        sharedAddress?: string | undefined;
        /** VRRP's id for `sharedAddress`, which must be unique in the subnet. Default: the last number of the address. Allowed: 1..255. */
        routerId?: number | undefined;
        /** Serve the apps whose label `HAPROXY_GROUP` has this value; `*` stands for every group. @default "external" */
        group?: string | undefined;
        /** TCP port for apps with a host name (label `HAPROXY_0_VHOST`). Allowed: 1..65535. @default 80 */
        httpPort?: number | undefined;
        /** Serve apps by HTTPS too, with the certificate for the name that the client asks for (SNI). `false`: only HTTP. Default: on. */
        tls?: boolean | {
            /** TCP port for HTTPS to apps with a host name. Allowed: 1..65535. @default 443 */
            port?: number | undefined;
            /** Host names of apps, such as `*.apps.example.org`, for which the site's own authority signs a certificate (see `certificates`). The host names of JupyterLabs are added, unless one of your own certificates covers them. */
            names?: Array<string> | undefined;
            /** Your own certificates, by a name of your choice. */
            certificates?: Record<string, {
                /** Certificate in PEM format, followed by any intermediate certificates. */
                certificate: string;
                /** Name of the stack's secret that holds the certificate's private key, in PEM format and without a passphrase (`pulumi-mesos config set --secret NAME < key.pem`). */
                keySecret: string;
            }> | undefined;
        } | undefined;
        /** Ports for apps without a host name: from Marathon's `local_port_min` to its `local_port_max`. On OpenStack, the security groups open them. @default ["10000-20000"] */
        servicePorts?: Array<string> | undefined;
        /** TCP port of the load balancer's own health check, `GET /healthy`. Allowed: 1..65535. @default 8405 */
        healthPort?: number | undefined;
        /** Time limit for a task to accept a connection, in seconds. Allowed: 1 or more. @default 5 */
        connectTimeoutSec?: number | undefined;
        /** Time after which an idle connection is closed, in seconds. Allowed: 1 or more. @default 60 */
        idleTimeoutSec?: number | undefined;
        /** Time for which open connections may continue after a reload of HAProxy, in seconds; 0 for no limit. Default: 0. Allowed: 0 or more. */
        drainSec?: number | undefined;
        /** Maximum number of simultaneous connections. Each uses two file descriptors. Allowed: 100 or more. @default 8000 */
        maxConnections?: number | undefined;
        /** Interval at which Marathon is polled, in addition to its event stream, in seconds. Allowed: 1 or more. @default 10 */
        pollSec?: number | undefined;
        /** Time limit for a host to become healthy after a change, in seconds. If a host exceeds it, the rollout stops. Allowed: 1 or more. @default 120 */
        healthTimeoutSec?: number | undefined;
    } | undefined;
    /** DNS names for apps and for the leading master, in the format of Mesos-DNS. The name servers answer for this domain only; let your other DNS servers forward such queries to them. */
    discovery?: {
        /** Hosts that run a name server. Names, or ranges such as `alibuild[01-20]`. */
        hosts: Array<string>;
        /** DNS domain. The app `/shop/web` is `web-shop.marathon.DOMAIN`, the leading master `leader.DOMAIN`. @default "mesos" */
        domain?: string | undefined;
        /** TCP port and UDP port for DNS queries. Allowed: 1..65535. @default 53 */
        port?: number | undefined;
        /** Time for which clients may cache an answer, in seconds. Allowed: 0 or more. @default 5 */
        ttlSec?: number | undefined;
        /** Interval at which Marathon is polled, in addition to its event stream; with `mesosDns`, the interval at which the masters are polled, in seconds. Allowed: 1 or more. @default 10 */
        pollSec?: number | undefined;
        /** Use Mesos-DNS, which takes the tasks of all frameworks from the masters. Default: the project's own name server, which tracks Marathon's apps and their health. */
        mesosDns?: {
            /** Package from the hosts' package manager. It must not start any service itself. */
            package?: {
                /** Name of the package. @default "mesos-dns" */
                name?: string | undefined;
                /** Exact version. Default: the installed version, or the newest if none is installed. */
                version?: string | undefined;
            } | undefined;
            /** Path of the program. @default "/usr/bin/mesos-dns" */
            program?: string | undefined;
            /** Additional settings, by their names in `config.json` (`timeout: 3`). A setting that has its own field on this page is refused. */
            settings?: Record<string, string | number | boolean | Array<string>> | undefined;
        } | undefined;
        /** Time limit for a host to become healthy after a change, in seconds. If a host exceeds it, the rollout stops. Allowed: 1 or more. @default 120 */
        healthTimeoutSec?: number | undefined;
    } | undefined;
    /** The site's own work: Work Queue, DDS, interactive analysis, validations, productions and release builds. */
    workloads?: {
        /** A Mesos framework that starts workers for the tasks of Work Queue and TaskVine projects. */
        workQueue?: {
            /** Catalogs, at which Work Queue managers register. */
            catalog: {
                /** Hosts on which this site runs a catalog. Names, or ranges such as `alibuild[01-20]`. */
                hosts?: Array<string> | undefined;
                /** `host:port` of each catalog that this site does not run; instead of `hosts`. */
                existing?: Array<string> | undefined;
                /** TCP port and UDP port of the catalogs, which also take the next TCP port. Allowed: 1..65535. @default 9097 */
                port?: number | undefined;
                /** Time for which a manager remains listed after its last report, in seconds. Allowed: 1 or more. @default 180 */
                lifetimeSec?: number | undefined;
                /** Time limit for a host to become healthy after a change, in seconds. If a host exceeds it, the rollout stops. Allowed: 1 or more. @default 60 */
                healthTimeoutSec?: number | undefined;
            };
            /** Hosts that run the framework. One instance leads, the others stand by. Names, or ranges such as `alibuild[01-20]`. */
            members: Array<string>;
            /** Install the framework from this package, which `pulumi-mesos packages` builds. Default: `up` copies the program of the installed version. */
            package?: {
                /** Name of the package. @default "mesos-workqueue" */
                name?: string | undefined;
                /** Exact version. Default: the installed version, or the newest if none is installed. */
                version?: string | undefined;
            } | undefined;
            /** System user that the service runs as. It is created on the service's hosts. @default "workqueue" */
            systemUser?: string | undefined;
            /** Principal of the framework, declared under `frameworks`. @default "workqueue" */
            principal?: string | undefined;
            /** User of tasks whose definition names none. It must be one of the principal's users. Default: the first of these users. */
            user?: string | undefined;
            /** Name of the framework in Mesos. @default "workqueue" */
            frameworkName?: string | undefined;
            /** Path of the framework's state in ZooKeeper. Do not change it later: the framework would start without its state. @default "/workqueue" */
            zkPath?: string | undefined;
            /** TCP port of the framework's page, metrics and health check. Allowed: 1..65535. @default 9099 */
            port?: number | undefined;
            /** Role of the workers. Default: the principal's first role. */
            role?: string | undefined;
            /** Maximum downtime of the framework before Mesos kills its workers, in seconds. Allowed: 1 or more. @default 86400 */
            failoverTimeoutSec?: number | undefined;
            /** Time limit for Mesos to start one of the workers, in seconds. Allowed: 1 or more. @default 300 */
            startSec?: number | undefined;
            /** When to stop launching tasks on a host where they keep failing. */
            avoid?: {
                /** Consecutive early failures after which a host is avoided. Allowed: 1 or more. @default 3 */
                failures?: number | undefined;
                /** A failure within this time after a task's start counts as an early failure; seconds. Allowed: more than 0. @default 60 */
                earlySec?: number | undefined;
                /** How long a host is avoided the first time, in seconds. The period doubles each further time. Allowed: more than 0. @default 600 */
                avoidSec?: number | undefined;
                /** The longest time that a host is avoided; seconds. Allowed: more than 0. @default 14400 */
                maxAvoidSec?: number | undefined;
            } | undefined;
            /** Time limit for a host to become healthy after a change, in seconds. If a host exceeds it, the rollout stops. Allowed: 1 or more. @default 120 */
            healthTimeoutSec?: number | undefined;
            /** Folder with CCTools on the hosts of catalogs and campaigns and on all agents, such as a conda environment with `ndcctools`. `worker` and `vineWorker` then default to its programs, except in containers. Default: the system's packages. */
            cctools?: string | undefined;
            /** Managers and workers authenticate to each other with a generated password. @default true */
            authentication?: boolean | undefined;
            /** Campaigns encrypt their connections to workers, and fail if their CCTools is older than 7.4. Default: those with `ownWorkers` encrypt if they can, unless `masters.tls` is false. Credentials are never sent over these connections. */
            tls?: boolean | undefined;
            /** File from which workers read this password. `up` writes it on the agents of the site's pools; put it on other agents yourself. Default: `/etc/mesos-workers/password`; with `existing` masters, set this or `pools`. */
            passwordFileOnAgents?: string | undefined;
            /** Regular expression for the names of the projects that get workers. @default ".*" */
            projects?: string | undefined;
            /** Roles for certain projects, which then have their own `weights` and `quotas`: a regular expression for the whole project name, by role. All other projects use `role`. */
            roles?: Record<string, string> | undefined;
            /** Roles whose workers fill the site, and are evicted when other work waits for room. Default: none. */
            filling?: {
                /** Roles in the order in which they give way. Each gives way to the roles after it, and to all that are not listed. */
                roles: Array<string>;
                /** How long a worker that blocks other work may take to finish its jobs before it is evicted, in seconds. Default: 15. Allowed: 0 or more. */
                graceSec?: number | undefined;
            } | undefined;
            /** Pools whose agents run workers. Default: all. */
            pools?: Array<string> | undefined;
            /** Interval at which managers are asked for their tasks, in seconds. Allowed: 1 or more. @default 1 */
            pollSec?: number | undefined;
            /** Sizes of workers for your own managers, the smallest first. A campaign's workers have the size of its tasks. */
            sizes?: Array<{
                /** Name of the size, for pages and metrics. */
                name: string;
                /** Cores that the worker offers to Work Queue. Allowed: 1 or more. @default 1 */
                cores?: number | undefined;
                /** CPUs that Mesos reserves for the worker. Default: as many as `cores`. The workers of campaigns use the first size's ratio of `cpus` to `cores`. Allowed: more than 0. */
                cpus?: number | undefined;
                /** Memory for tasks; the worker itself gets 64 MiB more; MiB. Allowed: 1 or more. */
                memMiB: number;
                /** Disk space for tasks; MiB. Allowed: 1 or more. */
                diskMiB: number;
                /** GPUs. Allowed: 0 or more. @default 0 */
                gpus?: number | undefined;
            }> | undefined;
            /** Limits for all workers together. Default: as much as Mesos offers. */
            ceiling?: {
                /** Number of workers. Allowed: 0 or more. */
                workers?: number | undefined;
                /** CPUs. Allowed: more than 0. */
                cpus?: number | undefined;
                /** Memory; MiB. Allowed: more than 0. */
                memMiB?: number | undefined;
                /** GPUs. Allowed: 0 or more. */
                gpus?: number | undefined;
            } | undefined;
            /** Time after which a worker without tasks exits, in seconds. Allowed: 1 or more. @default 30 */
            idleSec?: number | undefined;
            /** Time after which a worker takes no new task, finishes its running ones and exits, in seconds. Mesos can then offer its resources to other frameworks. With this or `filling`, projects also take turns. Default: workers stay while there are tasks, unless a production hands them over to another campaign. Allowed: 1 or more. */
            lifeSec?: number | undefined;
            /** Worker program for Work Queue, in the container if there is one. @default "work_queue_worker" */
            worker?: string | undefined;
            /** Worker program for TaskVine, in the container if there is one. Default: `vine_worker`. */
            vineWorker?: string | undefined;
            /** Other worker programs or images for certain projects, such as those with another version of CCTools. The first match applies. Default: none. */
            projectWorkers?: Array<{
                /** Regular expression for whole project names. */
                projects: string;
                /** Worker program for Work Queue. Default: the site's `worker`. */
                worker?: string | undefined;
                /** Worker program for TaskVine. Default: the site's `vineWorker`. */
                vineWorker?: string | undefined;
                /** Additional arguments of the program. Default: the site's `arguments` for Work Queue, none for TaskVine. */
                arguments?: Array<string> | undefined;
                /** Image in which these workers run. Default: the site's `container`. */
                container?: {
                    /** Docker image that contains the worker program. */
                    image: string;
                    /** The agent's containerizer that runs the image. @default "docker" */
                    containerizer?: "docker" | "mesos" | undefined;
                    /** Run the container with all privileges (Docker only). @default false */
                    privileged?: boolean | undefined;
                } | undefined;
            }> | undefined;
            /** Additional arguments of `worker`. */
            arguments?: Array<string> | undefined;
            /** Environment variables of the workers. Do not put secrets here. */
            environment?: Record<string, string> | undefined;
            /** Image in which workers run. Default: none; `work_queue_worker` is installed on the agents. */
            container?: {
                /** Docker image that contains the worker program. */
                image: string;
                /** The agent's containerizer that runs the image. @default "docker" */
                containerizer?: "docker" | "mesos" | undefined;
                /** Run the container with all privileges (Docker only). @default false */
                privileged?: boolean | undefined;
            } | undefined;
            /** Directories of the agents that are mounted in the workers' containers. */
            volumes?: Array<{
                /** Path on the agent. */
                host: string;
                /** Path in the task's container. Default: the same as on the agent. */
                container?: string | undefined;
                /** Mount the directory read-only. @default true */
                readOnly?: boolean | undefined;
            }> | undefined;
        } | undefined;
        /** A Mesos framework that keeps the agents of DDS sessions running. */
        dds?: {
            /** Hosts that run the framework. One instance leads, the others stand by. Names, or ranges such as `alibuild[01-20]`. */
            members: Array<string>;
            /** Install the framework from this package, which `pulumi-mesos packages` builds. Default: `up` copies the program of the installed version. */
            package?: {
                /** Name of the package. @default "mesos-dds" */
                name?: string | undefined;
                /** Exact version. Default: the installed version, or the newest if none is installed. */
                version?: string | undefined;
            } | undefined;
            /** System user that the service runs as. It is created on the service's hosts. @default "dds" */
            systemUser?: string | undefined;
            /** Principal of the framework, declared under `frameworks`. @default "dds" */
            principal?: string | undefined;
            /** User of tasks whose definition names none. It must be one of the principal's users. Default: the first of these users. */
            user?: string | undefined;
            /** Name of the framework in Mesos. @default "dds" */
            frameworkName?: string | undefined;
            /** Path of the framework's state in ZooKeeper. Do not change it later: the framework would start without its state. @default "/dds" */
            zkPath?: string | undefined;
            /** TCP port of the framework's page, metrics and health check. Allowed: 1..65535. @default 9098 */
            port?: number | undefined;
            /** Role of the agents. Default: the principal's first role. */
            role?: string | undefined;
            /** Maximum downtime of the framework before Mesos kills its agents, in seconds. Allowed: 1 or more. @default 86400 */
            failoverTimeoutSec?: number | undefined;
            /** Time limit for Mesos to start one of the agents, in seconds. Allowed: 1 or more. @default 300 */
            startSec?: number | undefined;
            /** When to stop launching tasks on a host where they keep failing. */
            avoid?: {
                /** Consecutive early failures after which a host is avoided. Allowed: 1 or more. @default 3 */
                failures?: number | undefined;
                /** A failure within this time after a task's start counts as an early failure; seconds. Allowed: more than 0. @default 60 */
                earlySec?: number | undefined;
                /** How long a host is avoided the first time, in seconds. The period doubles each further time. Allowed: more than 0. @default 600 */
                avoidSec?: number | undefined;
                /** The longest time that a host is avoided; seconds. Allowed: more than 0. @default 14400 */
                maxAvoidSec?: number | undefined;
            } | undefined;
            /** Time limit for a host to become healthy after a change, in seconds. If a host exceeds it, the rollout stops. Allowed: 1 or more. @default 120 */
            healthTimeoutSec?: number | undefined;
            /** DDS sessions by name. This site runs their agents, but does not start the sessions. */
            sessions?: Record<string, {
                /** Worker package of the session (`DDSWorker.sh`): a path on the framework's hosts, or a URL. Anyone who can read it can use the session. */
                package: string;
                /** Number of agents to keep running; 0 ends them all. Allowed: 0 or more. */
                agents: number;
                /** Number of user tasks that one agent runs at a time. Default: the number in the worker package. Allowed: 1 or more. */
                slots?: number | undefined;
                /** CPUs of one agent, including its user tasks. Allowed: more than 0. @default 1 */
                cpus?: number | undefined;
                /** Memory of one agent, including its user tasks; MiB. Allowed: 1 or more. @default 1024 */
                memMiB?: number | undefined;
                /** Disk space of one agent; MiB. An agent with less than 500 MiB of free space exits. Allowed: 500 or more. @default 1024 */
                diskMiB?: number | undefined;
                /** Maximum number of this session's agents on a host. More than one needs `namespaces/ipc`. Allowed: 1 or more. @default 1 */
                agentsPerHost?: number | undefined;
                /** Attributes that an agent's host must have. Default: any host. */
                attributes?: Record<string, string> | undefined;
                /** Address at which agents reach the commander. Default: the name that the commander's host gives itself. */
                commander?: string | undefined;
                /** Environment variables for agents and user tasks. Secrets are not allowed. */
                environment?: Record<string, string> | undefined;
                /** Image in which agents run, with Mesos' own containerizer. Default: none. */
                container?: {
                    /** Docker image for agents; it must contain bash, tar and gzip. */
                    image: string;
                } | undefined;
                /** Directories of the hosts that agents can use in their containers. */
                volumes?: Array<{
                    /** Path on the agent. */
                    host: string;
                    /** Path in the task's container. Default: the same as on the agent. */
                    container?: string | undefined;
                    /** Mount the directory read-only. @default true */
                    readOnly?: boolean | undefined;
                }> | undefined;
                /** Number of agents that are replaced if they end unexpectedly within `withinSec`. After more losses, no agents are started. Allowed: 0 or more. @default 20 */
                replacements?: number | undefined;
                /** See `replacements`; seconds. Allowed: more than 0. @default 3600 */
                withinSec?: number | undefined;
                /** A running agent that the commander has not listed for this time is replaced; seconds. Agents try to join for 27 s. Allowed: 45 or more. @default 90 */
                joinSec?: number | undefined;
            }> | undefined;
            /** Sessions submitted with `dds-submit` or the REST interface. Default: submissions are refused. */
            submissions?: {
                /** Addresses and networks that may submit sessions. Anyone who can submit can run any program as the framework's user. @default ["127.0.0.1","::1"] */
                from?: Array<string> | undefined;
                /** Maximum number of agents for all submissions together. Allowed: 1 or more. @default 100 */
                agents?: number | undefined;
                /** Number of agents that are replaced if they end unexpectedly within `withinSec`. After more losses, no agents are started. Allowed: 0 or more. @default 20 */
                replacements?: number | undefined;
                /** See `replacements`; seconds. Allowed: more than 0. @default 3600 */
                withinSec?: number | undefined;
                /** Maximum number of this session's agents on a host. More than one needs `namespaces/ipc`. Allowed: 1 or more. @default 1 */
                agentsPerHost?: number | undefined;
                /** Address at which agents reach the commander. Default: the name that the commander's host gives itself. */
                commander?: string | undefined;
                /** Directories of the hosts that are mounted into the images of submissions. Default: none. */
                volumes?: Array<{
                    /** Path on the agent. */
                    host: string;
                    /** Path in the task's container. Default: the same as on the agent. */
                    container?: string | undefined;
                    /** Mount the directory read-only. @default true */
                    readOnly?: boolean | undefined;
                }> | undefined;
            } | undefined;
            /** The DDS installation on the framework's hosts. The framework uses its `dds-info` to list the agents. */
            tools?: {
                /** DDS' script `DDS_env.sh` on the framework's hosts. Default: the tools are on PATH. */
                setup?: string | undefined;
                /** Home directory of the sessions' owner, for `dds-info`. Default: created from the worker package. */
                home?: string | undefined;
                /** Time limit for `dds-info`; seconds. Allowed: more than 0. @default 20 */
                timeoutSec?: number | undefined;
            } | undefined;
            /** Interval at which the sessions' commanders are contacted, in seconds. Allowed: 1 or more. @default 5 */
            pollSec?: number | undefined;
            /** Time after which a session is considered over if nothing listens at its commander's address, in seconds. Allowed: 1 or more. @default 60 */
            goneSec?: number | undefined;
        } | undefined;
        /** Interactive analysis: a JupyterLab for each user, and Dask clusters whose workers are Mesos tasks. */
        analysis?: {
            /** Hosts that run the framework. One instance leads, the others stand by. Names, or ranges such as `alibuild[01-20]`. */
            members: Array<string>;
            /** Install the framework from this package, which `pulumi-mesos packages` builds. Default: `up` copies the program of the installed version. */
            package?: {
                /** Name of the package. @default "mesos-analysis" */
                name?: string | undefined;
                /** Exact version. Default: the installed version, or the newest if none is installed. */
                version?: string | undefined;
            } | undefined;
            /** System user that the service runs as. It is created on the service's hosts. @default "analysis" */
            systemUser?: string | undefined;
            /** Principal of the framework, declared under `frameworks`. @default "analysis" */
            principal?: string | undefined;
            /** Name of the framework in Mesos. @default "analysis" */
            frameworkName?: string | undefined;
            /** Path of the framework's state in ZooKeeper. Do not change it later: the framework would start without its state. @default "/analysis" */
            zkPath?: string | undefined;
            /** TCP port of the framework's page, metrics and health check. Allowed: 1..65535. @default 9096 */
            port?: number | undefined;
            /** Parent of the users' roles. The limits of its quota cover all their workers. Default: the principal's first role. */
            role?: string | undefined;
            /** Maximum downtime of the framework before Mesos kills its workers, in seconds. Allowed: 1 or more. @default 86400 */
            failoverTimeoutSec?: number | undefined;
            /** Time limit for Mesos to start one of the workers, in seconds. Allowed: 1 or more. @default 300 */
            startSec?: number | undefined;
            /** When to stop launching tasks on a host where they keep failing. */
            avoid?: {
                /** Consecutive early failures after which a host is avoided. Allowed: 1 or more. @default 3 */
                failures?: number | undefined;
                /** A failure within this time after a task's start counts as an early failure; seconds. Allowed: more than 0. @default 60 */
                earlySec?: number | undefined;
                /** How long a host is avoided the first time, in seconds. The period doubles each further time. Allowed: more than 0. @default 600 */
                avoidSec?: number | undefined;
                /** The longest time that a host is avoided; seconds. Allowed: more than 0. @default 14400 */
                maxAvoidSec?: number | undefined;
            } | undefined;
            /** Time limit for a host to become healthy after a change, in seconds. If a host exceeds it, the rollout stops. Allowed: 1 or more. @default 120 */
            healthTimeoutSec?: number | undefined;
            /** The load balancers serve each JupyterLab as `NAME.DOMAIN`. Point these names at them in your DNS. */
            domain: string;
            /** Serve the JupyterLabs by HTTPS only. Unless `loadBalancer.tls` has a certificate for their names, the site's own authority signs one. @default true */
            tls?: boolean | undefined;
            /** The load balancers reach the JupyterLabs by TLS, with certificates from the site's own authority. @default true */
            backendTls?: boolean | undefined;
            /** Analysts or groups by name. Each gets a JupyterLab, a token, a system user and a role. */
            users: Record<string, {
                /** Agent that runs the JupyterLab and keeps the home folder. */
                host: string;
                /** System user of notebooks and workers, created where it is missing. Default: `analyst-NAME`. */
                user?: string | undefined;
                /** Fixed uid, for shared file systems. Default: each host assigns one. Allowed: 1 or more. */
                uid?: number | undefined;
                /** Existing home folder, such as one on a shared file system. Default: one is created in `homesDir`. */
                home?: string | undefined;
                /** Role of the workers in `weights`. A top-level role can have its own quota. Default: `ROLE/NAME`. */
                role?: string | undefined;
                /** Replaces the common `maxWorkers`. Allowed: 1 or more. */
                maxWorkers?: number | undefined;
                /** This user's overrides of the common `notebook`. */
                notebook?: {
                    /** CPUs. Allowed: 0.01 or more. */
                    cpus?: number | undefined;
                    /** Memory, in MiB. Allowed: 128 or more. */
                    memMiB?: number | undefined;
                    /** Disk space in the sandbox, in MiB. Allowed: 1 or more. */
                    diskMiB?: number | undefined;
                } | undefined;
                /** Replaces the common `software`. */
                software?: {
                    /** Python of an environment with `jupyterlab`, `distributed` and `cryptography`. Default: `python3` with `setup` or `image`; otherwise that of `/usr/lib/mesos-analysis-env`, which `up` then creates. */
                    python?: string | undefined;
                    /** Script that bash sources first, such as a `setup.sh` in /cvmfs. */
                    setup?: string | undefined;
                    /** Docker image with bash and Python, for the Mesos containerizer. */
                    image?: string | undefined;
                    /** Directories of the agents that are mounted. */
                    volumes?: Array<{
                        /** Path on the agent. */
                        host: string;
                        /** Path in the task's container. Default: the same as on the agent. */
                        container?: string | undefined;
                        /** Mount the directory read-only. @default true */
                        readOnly?: boolean | undefined;
                    }> | undefined;
                    /** Environment variables. Do not put secrets here. */
                    environment?: Record<string, string> | undefined;
                } | undefined;
            }>;
            /** Pools that run workers. Default: all. */
            pools?: Array<string> | undefined;
            /** The Python environment of notebooks and workers. */
            software?: {
                /** Python of an environment with `jupyterlab`, `distributed` and `cryptography`. Default: `python3` with `setup` or `image`; otherwise that of `/usr/lib/mesos-analysis-env`, which `up` then creates. */
                python?: string | undefined;
                /** Script that bash sources first, such as a `setup.sh` in /cvmfs. */
                setup?: string | undefined;
                /** Docker image with bash and Python, for the Mesos containerizer. */
                image?: string | undefined;
                /** Directories of the agents that are mounted. */
                volumes?: Array<{
                    /** Path on the agent. */
                    host: string;
                    /** Path in the task's container. Default: the same as on the agent. */
                    container?: string | undefined;
                    /** Mount the directory read-only. @default true */
                    readOnly?: boolean | undefined;
                }> | undefined;
                /** Environment variables. Do not put secrets here. */
                environment?: Record<string, string> | undefined;
            } | undefined;
            /** Parent of the home folders. They are never deleted. @default "/srv/analysis" */
            homesDir?: string | undefined;
            /** Size of a JupyterLab with all its kernels and Dask schedulers. */
            notebook?: {
                /** CPUs. Allowed: 0.01 or more. @default 1 */
                cpus?: number | undefined;
                /** Memory, in MiB. Allowed: 128 or more. @default 2048 */
                memMiB?: number | undefined;
                /** Disk space in the sandbox, in MiB. Allowed: 1 or more. @default 4096 */
                diskMiB?: number | undefined;
            } | undefined;
            /** Size of a worker, unless the notebook asks for another. */
            worker?: {
                /** CPUs. Allowed: 0.01 or more. @default 1 */
                cpus?: number | undefined;
                /** Memory, in MiB. Allowed: 128 or more. @default 2048 */
                memMiB?: number | undefined;
                /** Disk space in the sandbox, in MiB. Allowed: 1 or more. @default 4096 */
                diskMiB?: number | undefined;
            } | undefined;
            /** Maximum number of workers of one user. Allowed: 1 or more. @default 100 */
            maxWorkers?: number | undefined;
            /** Maximum number of clusters of one user. Each takes a port of the agent. Allowed: 1 or more. @default 4 */
            clustersPerUser?: number | undefined;
            /** Time after which an adaptive cluster returns a worker that it does not need, in seconds. Allowed: 1 or more. @default 60 */
            idleSec?: number | undefined;
            /** Time that a user waits for workers before users with larger shares must make room, in seconds. Allowed: 1 or more. @default 10 */
            shareSec?: number | undefined;
            /** Time limit for a worker to hand its results to others before it is killed, in seconds. Allowed: 1 or more. @default 60 */
            retireSec?: number | undefined;
            /** Time after which a kernel's workers are stopped if the kernel hangs or is unreachable, in seconds. Allowed: 15 or more. @default 300 */
            leaseSec?: number | undefined;
        } | undefined;
        /** Folders with one campaign in each YAML or JSON file: `kind: production` or `kind: validation`, its fields, and a `name` unless it is the file's. Paths are relative to the project's folder; subfolders are included. Default: none. */
        campaigns?: Array<string> | undefined;
        /** Release validations by name. Each runs a list of inputs through several stages. */
        validations?: Record<string, {
            /** Host that runs the campaign's manager, to which the workers connect, and keeps the results. */
            host: string;
            /** TCP port of the manager. Default: 9123 if it is free on the host, or else another port, which the campaign then keeps. Allowed: 1..65535. */
            port?: number | undefined;
            /** TCP port of the campaign's page, metrics and health check. Default: 9180 if it is free on the host, or else another port, which the campaign then keeps. Allowed: 1..65535. */
            statusPort?: number | undefined;
            /** Folder for the results and for the data that an interrupted run needs to continue. Default: `mesos-campaign/KIND-NAME` on the host's data volume, or else in `/var/lib`. */
            dir?: string | undefined;
            /** Gives the campaign's workers a password and a system user of their own, and makes its folders and logs private. Default: true; with `existing` masters, it must be set. */
            ownWorkers?: boolean | undefined;
            /** Groups at the issuer of `pages.login` (docs/logins.md) whose members may read its logs and results, and control it. Default: none; access by token works with or without groups. */
            owners?: Array<string> | undefined;
            /** Programs and data that are copied into the folder of each task. A relative path names a text or binary file of up to 1 MiB in the project's folder, an absolute one a file on the host. */
            files?: Array<string> | undefined;
            /** Resources of one task. It runs alone on a worker of this size, and fails if it uses more memory or disk space. */
            resources?: {
                /** Cores. Allowed: 1 or more. @default 1 */
                cores?: number | undefined;
                /** Memory; MiB. Allowed: 1 or more. @default 500 */
                memMiB?: number | undefined;
                /** Disk space, including the inputs; MiB. Allowed: 1 or more. @default 500 */
                diskMiB?: number | undefined;
                /** GPUs. Allowed: 0 or more. @default 0 */
                gpus?: number | undefined;
            } | undefined;
            /** Requirements that are checked before the first task starts. */
            requires?: {
                /** Files or folders that must exist on the campaign's host. */
                paths?: Array<string> | undefined;
                /** Paths that must be visible where the tasks run, such as a release in /cvmfs. */
                onWorkers?: {
                    /** Files or folders that tasks must see. */
                    paths: Array<string>;
                    /** How long the campaign waits for these paths to appear on a first worker; seconds. Allowed: 0 or more. @default 3600 */
                    waitSec?: number | undefined;
                    /** How long each task then waits for these paths on its own host; seconds. Allowed: 0 or more. @default 1800 */
                    lagSec?: number | undefined;
                } | undefined;
                /** How long to wait for missing files, such as a release that is being published; seconds. Allowed: 0 or more. @default 0 */
                waitSec?: number | undefined;
                /** Free disk space for the results; MiB. Allowed: 0 or more. @default 0 */
                freeMiB?: number | undefined;
                /** Free inodes for the results. Allowed: 0 or more. @default 0 */
                freeInodes?: number | undefined;
                /** A credential that must stay valid during the run. Default: none. */
                credential?: {
                    /** Certificate or proxy, in PEM format. */
                    file: string;
                    /** Minimum remaining validity; days. Allowed: 0 or more. @default 7 */
                    days?: number | undefined;
                } | undefined;
            } | undefined;
            /** Credentials for the tasks. Renewing one does not start a new run. Default: none. */
            credentials?: Array<{
                /** Grid proxy (PEM) or JSON Web Token on the host. You can renew it at any time. */
                file: string;
                /** Environment variable that gives tasks the path of their copy, e.g. `BEARER_TOKEN_FILE`. @default "X509_USER_PROXY" */
                variable?: string | undefined;
                /** Minimum remaining validity for a task to start; hours. Default: 1 hour for a proxy, 5 minutes for a token. Allowed: 0 or more. */
                hours?: number | undefined;
            }> | undefined;
            /** Other hosts to which `https://` storage may redirect. `https://HOST` and `https://*.DOMAIN` get the token if they demand it. `http://HOST` and `http://*.DOMAIN` allow unencrypted transfers, without the token. Default: none. */
            trustedRedirects?: Array<string> | undefined;
            /** Folder to which tasks upload the campaign's results: `root://HOST//PATH` or `https://HOST/PATH`. Default: results are kept on the host. */
            upload?: string | undefined;
            /** How often a failed task is retried, on another host if there is one. Lost workers do not count. Allowed: 0..100. @default 3 */
            retries?: number | undefined;
            /** Time on a worker after which a task is ended and counts as failed; seconds. Default: no limit. Allowed: 1 or more. */
            timeLimitSec?: number | undefined;
            /** `RELEASE` or `RELEASE.BUILDER` of `workloads.builds`. Each of its published runs is validated. Tasks start with its environment; `{release}` is its folder, and `{reference}` is the file that corresponds to `{input}` in the last good run. Default: the validation runs once. */
            release?: string | undefined;
            /** With `release`, the number of runs whose results and reports are kept, besides the last good one. Default: 10. Allowed: 1 or more. */
            keepRuns?: number | undefined;
            /** Files on the host, or `root://` or `https://` URLs, each for one task of the first stage. */
            inputs?: Array<string> | undefined;
            /** File with one input on each line; instead of `inputs`. A relative path names a file of up to 32 MiB in the project's folder, an absolute one a file on the host. */
            inputList?: string | undefined;
            /** Name of a production on the same host; instead of `inputs`. The input is its merged file, or without a merge the result of each job. */
            inputsFrom?: string | undefined;
            /** Stages, in order. */
            stages: Array<{
                /** E.g. `reconstruction`, `merge`, `qa`. */
                name: string;
                /** `each`: one task for each file of the previous stage; `merge`: combines all files into one, in steps of `fanIn`. */
                kind: "each" | "merge";
                /** Shell command of a task, with the placeholders `{input}` (in a merge: `{inputs}`) and `{output}`. */
                command: string;
                /** File name extension of the stage's results. @default "out" */
                extension?: string | undefined;
                /** Further files that each task must write: `xsec.txt` is kept as `results/TASK.xsec.txt`, and `{output}.idx` under its own name. Default: none. */
                outputs?: Array<string> | undefined;
                /** Exit status 1 means that the input differs from the reference: the task keeps its files and is not retried, and the validation does not pass. Default: false. */
                verdict?: boolean | undefined;
                /** Maximum number of files that one task merges. Allowed: 2 or more. @default 10 */
                fanIn?: number | undefined;
                /** Resources of one task. Default: those of the campaign. */
                resources?: {
                    /** Cores. Allowed: 1 or more. @default 1 */
                    cores?: number | undefined;
                    /** Memory; MiB. Allowed: 1 or more. @default 500 */
                    memMiB?: number | undefined;
                    /** Disk space, including the inputs; MiB. Allowed: 1 or more. @default 500 */
                    diskMiB?: number | undefined;
                    /** GPUs. Allowed: 0 or more. @default 0 */
                    gpus?: number | undefined;
                } | undefined;
                /** Time limit of one task; seconds. Default: that of the campaign. Allowed: 1 or more. */
                timeLimitSec?: number | undefined;
            }>;
        }> | undefined;
        /** Monte Carlo productions by name. The jobs of each differ only in their seed. */
        productions?: Record<string, {
            /** Host that runs the campaign's manager, to which the workers connect, and keeps the results. */
            host: string;
            /** TCP port of the manager. Default: 9123 if it is free on the host, or else another port, which the campaign then keeps. Allowed: 1..65535. */
            port?: number | undefined;
            /** TCP port of the campaign's page, metrics and health check. Default: 9180 if it is free on the host, or else another port, which the campaign then keeps. Allowed: 1..65535. */
            statusPort?: number | undefined;
            /** Folder for the results and for the data that an interrupted run needs to continue. Default: `mesos-campaign/KIND-NAME` on the host's data volume, or else in `/var/lib`. */
            dir?: string | undefined;
            /** Gives the campaign's workers a password and a system user of their own, and makes its folders and logs private. Default: true; with `existing` masters, it must be set. */
            ownWorkers?: boolean | undefined;
            /** Groups at the issuer of `pages.login` (docs/logins.md) whose members may read its logs and results, and control it. Default: none; access by token works with or without groups. */
            owners?: Array<string> | undefined;
            /** Programs and data that are copied into the folder of each task. A relative path names a text or binary file of up to 1 MiB in the project's folder, an absolute one a file on the host. */
            files?: Array<string> | undefined;
            /** Resources of one task. It runs alone on a worker of this size, and fails if it uses more memory or disk space. */
            resources?: {
                /** Cores. Allowed: 1 or more. @default 1 */
                cores?: number | undefined;
                /** Memory; MiB. Allowed: 1 or more. @default 500 */
                memMiB?: number | undefined;
                /** Disk space, including the inputs; MiB. Allowed: 1 or more. @default 500 */
                diskMiB?: number | undefined;
                /** GPUs. Allowed: 0 or more. @default 0 */
                gpus?: number | undefined;
            } | undefined;
            /** Requirements that are checked before the first task starts. */
            requires?: {
                /** Files or folders that must exist on the campaign's host. */
                paths?: Array<string> | undefined;
                /** Paths that must be visible where the tasks run, such as a release in /cvmfs. */
                onWorkers?: {
                    /** Files or folders that tasks must see. */
                    paths: Array<string>;
                    /** How long the campaign waits for these paths to appear on a first worker; seconds. Allowed: 0 or more. @default 3600 */
                    waitSec?: number | undefined;
                    /** How long each task then waits for these paths on its own host; seconds. Allowed: 0 or more. @default 1800 */
                    lagSec?: number | undefined;
                } | undefined;
                /** How long to wait for missing files, such as a release that is being published; seconds. Allowed: 0 or more. @default 0 */
                waitSec?: number | undefined;
                /** Free disk space for the results; MiB. Allowed: 0 or more. @default 0 */
                freeMiB?: number | undefined;
                /** Free inodes for the results. Allowed: 0 or more. @default 0 */
                freeInodes?: number | undefined;
                /** A credential that must stay valid during the run. Default: none. */
                credential?: {
                    /** Certificate or proxy, in PEM format. */
                    file: string;
                    /** Minimum remaining validity; days. Allowed: 0 or more. @default 7 */
                    days?: number | undefined;
                } | undefined;
            } | undefined;
            /** Credentials for the tasks. Renewing one does not start a new run. Default: none. */
            credentials?: Array<{
                /** Grid proxy (PEM) or JSON Web Token on the host. You can renew it at any time. */
                file: string;
                /** Environment variable that gives tasks the path of their copy, e.g. `BEARER_TOKEN_FILE`. @default "X509_USER_PROXY" */
                variable?: string | undefined;
                /** Minimum remaining validity for a task to start; hours. Default: 1 hour for a proxy, 5 minutes for a token. Allowed: 0 or more. */
                hours?: number | undefined;
            }> | undefined;
            /** Other hosts to which `https://` storage may redirect. `https://HOST` and `https://*.DOMAIN` get the token if they demand it. `http://HOST` and `http://*.DOMAIN` allow unencrypted transfers, without the token. Default: none. */
            trustedRedirects?: Array<string> | undefined;
            /** Folder to which tasks upload the campaign's results: `root://HOST//PATH` or `https://HOST/PATH`. Default: results are kept on the host. */
            upload?: string | undefined;
            /** How often a failed task is retried, on another host if there is one. Lost workers do not count. Allowed: 0..100. @default 3 */
            retries?: number | undefined;
            /** Time on a worker after which a task is ended and counts as failed; seconds. Default: no limit. Allowed: 1 or more. */
            timeLimitSec?: number | undefined;
            /** `RELEASE` or `RELEASE.BUILDER` of `workloads.builds`, or one of its runs. The production takes the latest run when it begins, and stays with it. Jobs start with its environment, and `{release}` is its folder. Default: none. */
            release?: string | undefined;
            /** Number of jobs. You can add jobs later; finished ones are kept. Allowed: 1..1000000. */
            jobs: number;
            /** Number of events in each job. Allowed: 1 or more. */
            eventsPerJob: number;
            /** Seed of the first job; each further job adds 1. Seeds are at most 900000000, and productions must not share any. Allowed: 1..900000000. */
            seed: number;
            /** Shell command of a job, with the placeholders `{seed}`, `{events}`, `{job}` and `{output}`. */
            command: string;
            /** File name extension of the results: `job-000001.EXTENSION`. @default "out" */
            extension?: string | undefined;
            /** Maximum number of jobs that run or wait in Work Queue at a time. You can change it while the run goes on. Default: as many as the workers can take. Allowed: 1 or more. */
            chunk?: number | undefined;
            /** Further files that each task must write: `xsec.txt` is kept as `results/TASK.xsec.txt`, and `{output}.idx` under its own name. Default: none. */
            outputs?: Array<string> | undefined;
            /** Share of the jobs that may fail in a production that passes; percent. Default: 0. Allowed: 0 or more. */
            maxFailedPercent?: number | undefined;
            /** Allows jobs to write identical `{output}` files. Otherwise, identical results fail the production unless they could be a coincidence. Changing this setting repeats no job. Default: false. */
            allowIdenticalResults?: boolean | undefined;
            /** Combines the jobs' results into one, in steps of `fanIn`. Changing it repeats no job. Default: no merge. */
            merge?: {
                /** Shell command with the placeholders `{inputs}` and `{output}`. It must also accept its own results as inputs. */
                command: string;
                /** File name extension of the merged files. Default: that of the jobs. */
                extension?: string | undefined;
                /** Further files that each task must write: `xsec.txt` is kept as `results/TASK.xsec.txt`, and `{output}.idx` under its own name. Default: none. */
                outputs?: Array<string> | undefined;
                /** Maximum number of files that one task merges. Allowed: 2 or more. @default 10 */
                fanIn?: number | undefined;
                /** Resources of one task. Default: those of the campaign. */
                resources?: {
                    /** Cores. Allowed: 1 or more. @default 1 */
                    cores?: number | undefined;
                    /** Memory; MiB. Allowed: 1 or more. @default 500 */
                    memMiB?: number | undefined;
                    /** Disk space, including the inputs; MiB. Allowed: 1 or more. @default 500 */
                    diskMiB?: number | undefined;
                    /** GPUs. Allowed: 0 or more. @default 0 */
                    gpus?: number | undefined;
                } | undefined;
                /** Time limit of one task; seconds. Default: that of the campaign. Allowed: 1 or more. */
                timeLimitSec?: number | undefined;
            } | undefined;
        }> | undefined;
        /** Release builds with aliBuild, on a schedule or on demand. They are tested, and published only as a whole. */
        builds?: {
            /** System user of the builds. If you name a user, the pools must create it. Default: `mesos-build`; `nobody` with `taskUsers: shared`. */
            user?: string | undefined;
            /** Principal with which the store launches builds, in its first role. A principal that `frameworks` does not declare has the role `builds`. Default: `builds`. */
            principal?: string | undefined;
            /** A Marathon app on one host that publishes the packages of good builds and provides them to later builds. */
            store: {
                /** Agent that runs the store and keeps its packages. Use a host with `protect: true`. */
                host: string;
                /** Folder for packages, sources and results, on a data volume or on the host's own disk. */
                dir: string;
                /** System user of the store. Default: `mesos-store`; the user of the builds with `taskUsers: shared`. */
                user?: string | undefined;
                /** TCP port of the store's rsync server, for downloads and for the builders' uploads. Allowed: 1..65535. @default 8730 */
                port?: number | undefined;
                /** TCP port of the mirror of the sources. Allowed: 1..65535. @default 9418 */
                gitPort?: number | undefined;
                /** TCP port of the store's page, packages, results, metrics and health check. Allowed: 1..65535. @default 8731 */
                statusPort?: number | undefined;
                /** CPUs of the store. Allowed: 0.01 or more. @default 0.2 */
                cpus?: number | undefined;
                /** Memory of the store, in MiB. Allowed: 32 or more. @default 256 */
                memMiB?: number | undefined;
                /** Address of the store's page for the links on pull requests, if it is behind a proxy. Default: the host's address. */
                publicUrl?: string | undefined;
                /** File on the store's host with further certificate authorities for the API of GitHub or GitLab. */
                caFile?: string | undefined;
                /** Path in ZooKeeper at which the store keeps its verdicts and decisions. @default "/mesos-builds" */
                zkPath?: string | undefined;
                /** Number of runs of each build whose results and logs are kept. Allowed: 1 or more. @default 50 */
                keepRuns?: number | undefined;
                /** Number of published runs of each build whose packages are kept. Packages that only older runs use are deleted. Default: all, until less than `freeMiB` is free; then the oldest runs are deleted, except the newest 5 of each build. Allowed: 1 or more. */
                keepReleases?: number | undefined;
                /** Disk space that must stay free; MiB. Below this, nothing is published, and a new store is refused. Allowed: 0 or more. @default 10000 */
                freeMiB?: number | undefined;
                /** A run is lost when its builder has not reported for this time; seconds. Allowed: 5 or more. @default 180 */
                lostSec?: number | undefined;
            };
            /** Copies of the sources' git repositories: on the store's host, and from there on each builder. */
            mirror?: {
                /** Git repositories, including the recipes', by the name of their package in lower case. Builders read them only from the mirror. A build fails if its recipe has another URL, unless `replaces` lists that URL. */
                sources?: Record<string, string> | undefined;
                /** Other URLs in recipes that a source replaces, by the name of the source. Default: none. */
                replaces?: Record<string, Array<string>> | undefined;
                /** Whether the store also keeps the sources that builders find in the recipes. Otherwise, each builder fetches its own copies. @default true */
                automatic?: boolean | undefined;
                /** Interval at which the repositories are fetched, in seconds. Allowed: 1 or more. @default 600 */
                everySec?: number | undefined;
                /** File on the store's host with logins for the repositories, in the format of git's `credential-store`. This stack does not create it. */
                credentialFile?: string | undefined;
                /** Folder in which builders keep copies of the repositories. @default "/var/lib/mesos-builds" */
                dir?: string | undefined;
            } | undefined;
            /** Groups at the issuer of `pages.login` (docs/logins.md) whose members may accept, withdraw, promote and retry releases on the store's page. Default: none; access by token works with or without groups. */
            releaseManagers?: Array<string> | undefined;
            /** Networks that may read the packages, logs and delivered files of a private store. A store is private once it has read a source that needs a login, or if this is set. Default: none. */
            readers?: Array<string> | undefined;
            /** Other stores of aliBuild, from which packages are copied instead of compiled. Default: none. */
            publicStores?: Array<string> | undefined;
            /** Builders by name. */
            builders: Record<string, {
                /** Pool whose agents run the builds. If the site has other pools, this one needs an attribute that they do not have. */
                pool: string;
                /** Architecture of the agents, as aliBuild names it. */
                architecture: string;
                /** Sizes of builds, by names such as `small` and `large`. */
                sizes: Record<string, {
                    /** CPUs of a build. aliBuild runs as many jobs in parallel. Allowed: 0.01 or more. */
                    cpus: number;
                    /** Memory of a build, in MiB. Allowed: 32 or more. */
                    memMiB: number;
                    /** Disk space of a build, for sources, build folders and packages, in MiB. Allowed: 1 or more. */
                    diskMiB: number;
                }>;
                /** Path of aliBuild on the agents. @default "/usr/bin/aliBuild" */
                program?: string | undefined;
                /** Environment variables that do not affect the packages, such as `https_proxy`. They are not part of hashes. Secrets are not allowed. */
                environment?: Record<string, string> | undefined;
            }>;
            /** Releases by name. */
            releases?: Record<string, {
                /** Builders of the release, at most one for each architecture. */
                builders: Array<string>;
                /** Size of the build, from the builders' `sizes`. */
                size: string;
                /** When to build the release. Default: on demand only. */
                schedule?: {
                    /** Minute, hour, day of the month, month and day of the week. */
                    cron: string;
                    /** Time zone, e.g. `Europe/Zurich`. @default "UTC" */
                    timezone?: string | undefined;
                    /** Time limit for a scheduled build to start, in seconds. After that, it is skipped. Allowed: 1 or more. @default 7200 */
                    startWithinSec?: number | undefined;
                } | undefined;
                /** Builds each new tag of a repository that matches a pattern. Default: tags start no build. */
                follow?: {
                    /** The repository with the tags, from `mirror.sources`: that of a package, or of the recipes. */
                    source: string;
                    /** Pattern of the tags, such as `v*`: `*` stands for any text, and `?` for one character. */
                    tags: string;
                    /** Interval at which the tags are read; seconds. Allowed: 1 or more. @default 60 */
                    everySec?: number | undefined;
                } | undefined;
                /** Validations that a run must pass before it becomes `latest` and enters the package repositories. With `[]`, verdicts are only informational. Default: all that name the release. */
                waitFor?: Array<string> | undefined;
                /** The recipes for the packages. */
                recipes: {
                    /** Git repository of aliBuild's recipes: a name from `mirror.sources`, or a URL that builders can reach. */
                    source: string;
                    /** Branch, tag or commit. @default "HEAD" */
                    ref?: string | undefined;
                };
                /** Packages to build, together with their dependencies. */
                packages: Array<string>;
                /** aliBuild's defaults: `defaults-NAME.sh` in the recipes. @default "release" */
                defaults?: string | undefined;
                /** Tags, branches or commits to build instead of those in the recipes, by package. Default: none. */
                tags?: Record<string, string> | undefined;
                /** Additional arguments for `aliBuild build`. */
                arguments?: Array<string> | undefined;
                /** Environment variables for the build and QA. They change the hashes of all packages, so only builds with the same variables share packages. Secrets are not allowed. */
                environment?: Record<string, string> | undefined;
                /** Default: packages are published without QA. */
                qa?: {
                    /** Shell command that runs after the build. Files in `$QA_RESULTS` are kept. `$RECIPES` is the folder of the recipes, and `$INSTALLED/PACKAGE/latest` that of a package. */
                    command: string;
                    /** Time limit; seconds. Allowed: 1 or more. @default 3600 */
                    timeoutSec?: number | undefined;
                } | undefined;
                /** Time limit for the build; seconds. Allowed: 1 or more. @default 28800 */
                timeoutSec?: number | undefined;
            }> | undefined;
            /** Checks of pull requests, by name. */
            checks?: Record<string, {
                /** Builders of the release, at most one for each architecture. */
                builders: Array<string>;
                /** Size of the build, from the builders' `sizes`. */
                size: string;
                /** The recipes for the packages. */
                recipes: {
                    /** Git repository of aliBuild's recipes: a name from `mirror.sources`, or a URL that builders can reach. */
                    source: string;
                    /** Branch, tag or commit. @default "HEAD" */
                    ref?: string | undefined;
                };
                /** Packages to build, together with their dependencies. */
                packages: Array<string>;
                /** aliBuild's defaults: `defaults-NAME.sh` in the recipes. @default "release" */
                defaults?: string | undefined;
                /** Tags, branches or commits to build instead of those in the recipes, by package. Default: none. */
                tags?: Record<string, string> | undefined;
                /** Additional arguments for `aliBuild build`. */
                arguments?: Array<string> | undefined;
                /** Environment variables for the build and QA. They change the hashes of all packages, so only builds with the same variables share packages. Secrets are not allowed. */
                environment?: Record<string, string> | undefined;
                /** Default: packages are published without QA. */
                qa?: {
                    /** Shell command that runs after the build. Files in `$QA_RESULTS` are kept. `$RECIPES` is the folder of the recipes, and `$INSTALLED/PACKAGE/latest` that of a package. */
                    command: string;
                    /** Time limit; seconds. Allowed: 1 or more. @default 3600 */
                    timeoutSec?: number | undefined;
                } | undefined;
                /** Time limit for the build; seconds. Allowed: 1 or more. @default 28800 */
                timeoutSec?: number | undefined;
                /** The repository whose pull requests are checked, from `mirror.sources`: that of a package, or of the recipes. */
                source: string;
                /** Kind of server that has the repository. */
                forge: "github" | "gitlab";
                /** Only pull requests to these branches are checked. Default: all. */
                branches?: Array<string> | undefined;
                /** Logins that are trusted like the repository's members: their pull requests need no approval, and they can approve those of others. */
                trustedUsers?: Array<string> | undefined;
                /** Number of checks that run at a time on each builder's pool. Allowed: 1 or more. @default 2 */
                parallel?: number | undefined;
                /** Interval at which the open pull requests are read; seconds. Allowed: 1 or more. @default 60 */
                everySec?: number | undefined;
                /** A check that has failed is repeated after this time, when no other is waiting; seconds. Allowed: 60 or more. @default 86400 */
                retrySec?: number | undefined;
                /** Name of the stack's secret with a token that can read pull requests and write commit statuses. */
                tokenSecret: string;
                /** Address of the server's API. Default: derived from the source's URL. */
                api?: string | undefined;
                /** Path of the repository on the server. Default: derived from the source's URL. */
                repository?: string | undefined;
            }> | undefined;
            /** Deliveries by name. Default: releases stay in the store. */
            deliveries?: Record<string, {
                /** Host that runs the delivery. It need not be an agent. */
                host: string;
                /** Releases to deliver, from all of their builders. */
                releases: Array<string>;
                /** Publishes releases in a CVMFS repository. */
                cvmfs?: {
                    /** Repository for which the host is the stratum 0 or a release manager. It must exist. */
                    repository: string;
                    /** Remove releases beyond `keep` from the repository, even if jobs still use them. @default false */
                    prune?: boolean | undefined;
                } | undefined;
                /** Serve each release as one relocatable tarball. @default false */
                tarballs?: boolean | undefined;
                /** Serves releases as packages for dnf and apt. */
                packages?: {
                    /** Package formats. Each gets a repository for each architecture. */
                    formats: Array<"rpm" | "deb">;
                    /** First part of all package names. The packages are installed below `/opt/NAME`. */
                    name: string;
                    /** File on the host with a secret OpenPGP key without a passphrase. This stack does not create it. Default: a key derived from the generated secret `builds-signing-key`. */
                    signingKeyFile?: string | undefined;
                } | undefined;
                /** Also deliver the releases' candidates (`pulumi-mesos build` with options), but never as `latest`. @default false */
                candidates?: boolean | undefined;
                /** Number of the newest runs of each build that are delivered and kept. Candidates count separately. Allowed: 1 or more. @default 5 */
                keep?: number | undefined;
                /** Interval at which the store is read; seconds. Allowed: 1..86400. @default 60 */
                everySec?: number | undefined;
                /** Free disk space that `dir` must have before a package is unpacked; MiB. Allowed: 0 or more. @default 10000 */
                freeMiB?: number | undefined;
                /** Networks that may read the delivery's files. Access is restricted only if the files are private or this field is set. Default: the `readers` of the builds. */
                readers?: Array<string> | undefined;
                /** System user. With `cvmfs`, set it to the repository's owner. Default: `mesos-delivery`. */
                user?: string | undefined;
                /** Folder for tarballs, packages and temporary files. Default: `/var/lib/mesos-delivery/NAME`. */
                dir?: string | undefined;
                /** TCP port of the delivery's page, files, metrics and health check, unique on its host. Allowed: 1..65535. @default 8732 */
                statusPort?: number | undefined;
            }> | undefined;
        } | undefined;
    } | undefined;
    /** Folders with Marathon apps, pods and groups, as JSON or YAML files. Paths are relative to the project's folder; subfolders are included. */
    apps?: Array<string> | undefined;
    /** Folders with Metronome jobs, as JSON or YAML files. Paths are relative to the project's folder; subfolders are included. */
    jobs?: Array<string> | undefined;
    /** Quotas by role. */
    quotas?: Record<string, {
        /** Maximum amounts that the role may use. Default: no limits. */
        limits?: {
            /** CPUs. Allowed: 0 or more. */
            cpus?: number | undefined;
            /** Memory, in MiB. Allowed: 0 or more. */
            memMiB?: number | undefined;
            /** Disk space, in MiB. Allowed: 0 or more. */
            diskMiB?: number | undefined;
            /** GPUs. Allowed: 0 or more. */
            gpus?: number | undefined;
        } | undefined;
        /** Amounts that are kept available for the role. Default: none. */
        guarantees?: {
            /** CPUs. Allowed: 0 or more. */
            cpus?: number | undefined;
            /** Memory, in MiB. Allowed: 0 or more. */
            memMiB?: number | undefined;
            /** Disk space, in MiB. Allowed: 0 or more. */
            diskMiB?: number | undefined;
            /** GPUs. Allowed: 0 or more. */
            gpus?: number | undefined;
        } | undefined;
        /** Set a limit even if the role already uses more. @default false */
        force?: boolean | undefined;
    }> | undefined;
    /** Weights by role, which decide how Mesos shares resources. A role that is not listed has the weight 1. */
    weights?: Record<string, number> | undefined;
    /** Resources of agents that are reserved for a role, by names of your choice. A role can have one reservation on each agent. */
    reservations?: Record<string, {
        /** Pool on whose agents the resources are reserved; instead of `hosts`. */
        pool?: string | undefined;
        /** Agents on which the resources are reserved; instead of `pool`. Names, or ranges such as `alibuild[01-20]`. */
        hosts?: Array<string> | undefined;
        /** Role for which the resources are reserved. */
        role: string;
        /** Resources to reserve on each agent. */
        resources: {
            /** CPUs. Allowed: 0.001 or more. */
            cpus?: number | undefined;
            /** Memory, in MiB. Allowed: 0.001 or more. */
            memMiB?: number | undefined;
            /** Disk space including volumes, in MiB. Allowed: 0.001 or more. */
            diskMiB?: number | undefined;
            /** GPUs. Allowed: 1 or more. */
            gpus?: number | undefined;
            /** Ports, e.g. `31000-31009`. They must be among the `ports` of the pool. */
            ports?: Array<string> | undefined;
        };
        /** Labels of the reservation, which are part of each offer. Use them only for frameworks that recognize their reservations by labels. Other frameworks treat labelled resources as belonging to a different framework. */
        labels?: Record<string, string> | undefined;
        /** Persistent volumes by id. Their data outlives the tasks. To remove one, set `confirm`. */
        volumes?: Record<string, {
            /** Size, in MiB. It is part of the reserved disk space. Allowed: 1 or more. */
            sizeMiB: number;
            /** Path in the task's sandbox. Default: the volume's id. */
            containerPath?: string | undefined;
        }> | undefined;
    }> | undefined;
    /** Maintenance windows, by names of your choice. Mesos announces them to the frameworks, but does not end any task. */
    maintenance?: Record<string, {
        /** Agents that will be unavailable. Names, or ranges such as `alibuild[01-20]`. */
        hosts: Array<string>;
        /** Start, e.g. `2027-01-31T22:00:00Z`. */
        start: string;
        /** Duration, in seconds. Default: unlimited. Allowed: 1 or more. */
        durationSec?: number | undefined;
    }> | undefined;
    /** Backups of ZooKeeper's data, the masters' registry, Pulumi's state, the programs and all data. `false`: the site deliberately has no backups. Default: none, with a warning. */
    backup?: false | {
        /** Public keys for which backups are encrypted with age (`age-keygen`). Any one of the private keys can restore a backup. Keep a private key outside the site. */
        recipients: Array<string>;
        /** Destination: `ssh://user@host[:port]/folder`, `s3://bucket[/folder]` (see `s3`), or a folder of this machine (relative to the project's folder). The hosts cannot save their data to such a folder. @default "backups" */
        to?: string | undefined;
        /** S3-compatible store for `s3://` destinations: Amazon S3, Ceph, OpenStack Swift or MinIO. The bucket must exist. The stack's secrets `backup-s3-access-key` and `backup-s3-secret-key` hold its key, which needs permission to list, read, write and delete objects in the bucket. */
        s3?: {
            /** URL of the store. The hosts and your machine must trust its certificate. */
            endpoint: string;
            /** Region of the store. Most stores other than Amazon's accept any value. @default "us-east-1" */
            region?: string | undefined;
        } | undefined;
        /** Number of backups to keep. After each good backup, older ones of this cluster are deleted. Allowed: 1 or more. @default 14 */
        keep?: number | undefined;
        /** Deployments and `pulumi-mesos backup` also save one copy of each release of Mesos, Marathon and Metronome that the hosts run. `restore` then does not need the original sources. @default true */
        programs?: boolean | undefined;
        /** Daily backups by the hosts themselves. A systemd timer runs on every ZooKeeper host and on every master; the ZooKeeper leader and the leading master make the backups. Pulumi's state is saved by each deployment instead, because the hosts do not have it. `false`: the hosts save nothing, not even data. Default: on, if `to` is `ssh://user@…` or `s3://…`. */
        timer?: false | {
            /** Times of the daily backups, by the hosts' clocks. A backup that was missed while a host was off is made when the host starts. @default ["02:30"] */
            at?: Array<string> | undefined;
            /** The store: `ssh://[user@]host[:port]/folder`, `s3://bucket[/folder]` (see `s3`), or a folder that every host mounts from another machine. Default: `backup.to`. */
            to?: string | undefined;
            /** `perHost`: an agent can change only its own backups. On an SSH store, `up` authorizes a restricted key for each host; for S3, each agent with data needs the secrets `backup-s3-access-key-HOST` and `backup-s3-secret-key-HOST`; a folder cannot be the store if any agent has data. `shared`: all hosts get the same login, so each host can delete every backup. For SSH, the login is the private key in the stack's secret `backup-key`. @default "perHost" */
            access?: "perHost" | "shared" | undefined;
            /** Host keys of the SSH store. No other key is accepted. If the list is empty, `up` reads the keys from the store. */
            hostKeys?: Array<string> | undefined;
            /** Time limit for a host to become healthy after a change, in seconds. If a host exceeds it, the rollout stops. Allowed: 1 or more. @default 60 */
            healthTimeoutSec?: number | undefined;
        } | undefined;
        /** Additional data to save, or different settings for data that is already saved, by names of your choice. Even without an entry, the hosts save the workloads' data, persistent volumes, and the directories that apps and jobs write to. Default: none. */
        data?: Record<string, {
            /** App or pod whose persistent volumes are saved. With `path`, the app or pod that uses the directory, and is stopped during a restore. */
            app?: string | undefined;
            /** Directory on each of the hosts. Other file systems below it are left out. */
            path?: string | undefined;
            /** Id of a persistent volume in `reservations`. */
            volume?: string | undefined;
            /** `builds` for the build store, `analysis` for the notebooks of all users, `productions` or `validations` for all such campaigns, or e.g. `productions.NAME` for one. */
            workload?: string | undefined;
            /** For `app` and `path`: the hosts that may have the data. Only these hosts get the password of its backups. Names, or ranges such as `alibuild[01-20]`. */
            hosts?: Array<string> | undefined;
            /** Pool whose hosts may have the data; instead of `hosts`. */
            pool?: string | undefined;
            /** Shell command that runs in each directory or volume before it is saved, such as a database's dump. If it fails, nothing is saved or deleted. */
            before?: string | undefined;
            /** User that runs the `before` command. Default: the owner of the directory. */
            user?: string | undefined;
            /** Time limit for the `before` command, in seconds. Allowed: 1 or more. @default 3600 */
            beforeTimeoutSec?: number | undefined;
            /** Paths that are left out, relative to the directory, with the wildcards `*` and `**`. */
            exclude?: Array<string> | undefined;
            /** Times of the daily backups. Default: `timer.at`. */
            at?: Array<string> | undefined;
            /** Number of latest snapshots to keep. The same number of daily snapshots is kept too. Default: `backup.keep`. Allowed: 1 or more. */
            keep?: number | undefined;
            /** Number of monthly snapshots to keep in addition. Allowed: 0 or more. @default 0 */
            keepMonthly?: number | undefined;
            /** Separate account at the store: an SSH user with the secret `backup-key-LOGIN`, or the secrets `backup-s3-access-key-LOGIN` and `backup-s3-secret-key-LOGIN`. All hosts of the entry share it. Default: see `timer.access`. */
            login?: string | undefined;
        }> | undefined;
        /** Data that is not saved, by the names that `check` lists, such as `analysis` or `productions.pilot`. `*`: all data that has no entry in `data`. */
        exclude?: Array<string> | undefined;
        /** Maximum age of a backup, in hours. `pulumi-mesos status` reports an older one as a problem, and a restore from it needs `--accept-old`. Allowed: more than 0. @default 48 */
        maxAgeHours?: number | undefined;
    } | undefined;
    /** Marks the site as a disposable copy; `restore --rehearse` writes it. The copy makes no backups, sends no alerts and runs no jobs, and nothing in it is protected. */
    rehearsal?: {
        /** Ids of the apps and pods that start. */
        apps?: Array<string> | undefined;
    } | undefined;
    /** Prometheus with alert rules, an exporter for Mesos, ZooKeeper, Marathon and Metronome, and node exporters on all hosts. */
    monitoring?: {
        /** Hosts that run Prometheus. Each of them monitors the whole site. Names, or ranges such as `alibuild[01-20]`. */
        hosts: Array<string>;
        /** TCP port of Prometheus and its page. Allowed: 1..65535. @default 9090 */
        port?: number | undefined;
        /** TCP port of the exporter for Mesos, ZooKeeper, Marathon and Metronome. It accepts connections from its own host only. Allowed: 1..65535. @default 9105 */
        exporterPort?: number | undefined;
        /** TCP port of the node exporter on every host of the site. Allowed: 1..65535. @default 9100 */
        nodeExporterPort?: number | undefined;
        /** Interval at which metrics are collected, in seconds. Allowed: 1 or more. @default 15 */
        everySec?: number | undefined;
        /** Time for which metrics are kept, in days. Allowed: 1 or more. @default 30 */
        keepDays?: number | undefined;
        /** Maximum share of the file system that stored metrics may use. Above this limit, the oldest metrics are deleted even if they are newer than `keepDays`. Allowed: 1..100. @default 50 */
        maxDiskPercent?: number | undefined;
        /** `host:port` or URL of each Alertmanager that receives the alerts, without `/api/…`. Without one, alerts appear only in `status` and on Prometheus' page. */
        alertmanagers?: Array<string> | undefined;
        /** Login and certificate authorities for all of `alertmanagers`. Default: none. */
        alertmanagerAccess?: {
            /** User for HTTP basic authentication. Default: none. */
            user?: string | undefined;
            /** Name of the stack's secret that holds the user's password. Default: none. */
            passwordSecret?: string | undefined;
            /** Name of the stack's secret that holds a bearer token; instead of `user`. Default: none. */
            tokenSecret?: string | undefined;
            /** Certificates, in PEM format, of the authorities that may have signed the Alertmanagers' certificates. Default: the authorities that the host trusts. */
            ca?: string | undefined;
        } | undefined;
        /** Send the alert `Heartbeat` all the time, for a receiver that raises the alarm when it stops. Default: false. */
        heartbeat?: boolean | undefined;
        /** Thresholds of the alerts. */
        alerts?: {
            /** Time for which a condition must hold before its alert fires, in seconds. Allowed: 1 or more. @default 60 */
            forSec?: number | undefined;
            /** Minimum free space, and minimum free inodes, of each file system, in percent. Allowed: 0..100. @default 10 */
            diskFreePercent?: number | undefined;
            /** Minimum free memory of each host, in percent. Allowed: 0..100. @default 5 */
            memoryFreePercent?: number | undefined;
            /** Maximum difference between a host's clock and that of the Prometheus host, in milliseconds. Allowed: 1 or more. @default 2000 */
            clockOffsetMs?: number | undefined;
            /** Maximum share of the agents' CPUs, and of their memory, that is in use, in percent. Allowed: 0..100. @default 95 */
            usedPercent?: number | undefined;
            /** Maximum number of failed tasks within ten minutes. Allowed: 0 or more. @default 50 */
            failedTasks?: number | undefined;
            /** Minimum remaining lifetime of the certificates of Mesos, Marathon, Metronome and ZooKeeper members, in days. Allowed: more than 0. @default 21 */
            certificateDays?: number | undefined;
            /** Maximum age of the last good backup, in hours. Allowed: more than 0. @default 26 */
            backupAgeHours?: number | undefined;
        } | undefined;
        /** The site's own alerts, by name. Default: none. */
        rules?: Record<string, {
            /** Condition in PromQL. Each series of its result is one alert. */
            expr: string;
            /** One-line summary of the alert. It can use Prometheus' templates, such as `{{ $labels.instance }}`. */
            summary: string;
            /** Value of the label `severity`. @default "warning" */
            severity?: "warning" | "critical" | undefined;
            /** Time for which the condition must hold, in seconds. Default: `alerts.forSec`. Allowed: 0 or more. */
            forSec?: number | undefined;
            /** Further labels, for Alertmanager's routes. Default: none. */
            labels?: Record<string, string> | undefined;
            /** Address of the page that shows the cause. It can use templates too. Default: none. */
            page?: string | undefined;
            /** Address of the instructions to follow. Default: none. */
            runbook?: string | undefined;
        }> | undefined;
        /** Time limit for a host to become healthy after a change, in seconds. If a host exceeds it, the rollout stops. Allowed: 1 or more. @default 120 */
        healthTimeoutSec?: number | undefined;
    } | undefined;
    /** A read-only page (docs/front-page.md) with the site's releases, its work and the roles' shares. */
    frontPage?: {
        /** Hosts that serve the page. The site's other pages link to the first one. Names, or ranges such as `alibuild[01-20]`. */
        hosts: Array<string>;
        /** Networks that may read the page, such as `10.1.2.0/24`. The server refuses all other networks, and the firewall rules are derived from this list. */
        from: Array<string>;
        /** TCP port of the page. Allowed: 1..65535. @default 4051 */
        port?: number | undefined;
        /** Host names that the load balancers redirect to the page. They also redirect requests for their own addresses. Default: none. */
        names?: Array<string> | undefined;
        /** Interval at which the page's data is collected, in seconds. Allowed: 1 or more. @default 10 */
        everySec?: number | undefined;
        /** Time limit for a host to become healthy after a change, in seconds. If a host exceeds it, the rollout stops. Allowed: 1 or more. @default 120 */
        healthTimeoutSec?: number | undefined;
    } | undefined;
    /** The site's own HTTP servers: the front page, and the pages of campaigns, builds, deliveries, frameworks and the autoscaler. */
    pages?: {
        /** HTTPS. The site's own authority signs a certificate for each server (see `certificates`). `false`: only HTTP. Default: on. */
        tls?: boolean | {
            /** `offered`: each server speaks HTTPS beside HTTP, on the same port. `required`: the same, but tokens that arrive by HTTP are refused. You can change the mode at any time, and no server restarts. @default "required" */
            mode?: "offered" | "required" | undefined;
        } | undefined;
        /** The load balancers serve the front page at `https://DOMAIN/`, and each other page at a name of its own, such as `https://builds.DOMAIN/`. No app can have these names. Default: each page has only its host's address. */
        domain?: string | undefined;
        /** People log in (docs/logins.md) at an OpenID Connect issuer, through oauth2-proxy on each load balancer. It needs `domain`. Default: no logins. */
        login?: {
            /** The OpenID Connect issuer, exactly as its tokens name it. The load balancers must reach it. */
            issuer: string;
            /** Certificates, in PEM format, of the authorities that may have signed the issuer's certificate. Default: those that the hosts trust. */
            ca?: string | undefined;
            /** The site's client at the issuer. Its secret is the stack's secret `login-client-secret`, and its redirect address is `https://DOMAIN/oauth2/callback`. */
            clientId: string;
            /** Groups whose members may read all pages; `*` stands for everybody with an account. A campaign's `owners` and the `releaseManagers` can always read their own page. */
            readers: Array<string>;
            /** Scopes to ask for. Dex lists groups only with the scope `groups`; Keycloak refuses that scope. @default "openid email profile" */
            scope?: string | undefined;
            /** Claim with the name that is recorded with each action. @default "email" */
            nameClaim?: string | undefined;
            /** Claim with a person's groups. @default "groups" */
            groupsClaim?: string | undefined;
            /** Time after which a user's login is checked with the issuer again, in seconds. A user who is removed from a group keeps the group's rights for at most this long. Allowed: 1 or more. @default 300 */
            sessionSec?: number | undefined;
            /** Release archive of oauth2-proxy 7.15.6 or newer, with `oauth2-proxy` in its top folder. Default: none; `program` is required then. */
            tarball?: {
                /** Location of the file: a URL (`http(s)://…`) that the hosts can reach, or a path on the machine that runs Pulumi, absolute or relative to the project's folder. */
                source: string;
                /** SHA-256 checksum of the file. A file with another checksum is not installed. `pulumi-mesos pin` adds it. */
                sha256: string;
            } | undefined;
            /** Path of an oauth2-proxy that the hosts already have. Default: that of `tarball`. */
            program?: string | undefined;
            /** TCP port of the login proxy's health check and metrics. Allowed: 1..65535. @default 4180 */
            port?: number | undefined;
            /** Time limit for a host to become healthy after a change, in seconds. If a host exceeds it, the rollout stops. Allowed: 1 or more. @default 120 */
            healthTimeoutSec?: number | undefined;
        } | undefined;
    } | undefined;
};
