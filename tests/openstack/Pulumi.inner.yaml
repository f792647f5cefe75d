# yaml-language-server: $schema=../../schema/site.schema.json
# A site on a network of its own, which nobody reaches but through one machine with an address from outside.
config:
    pulumi-mesos:site:
        cluster: inner
        ssh: { privateKeyFile: /var/lib/pulumi-mesos/hybrid/id_ed25519, bastion: gate1 }
        distribution: { kind: apt, package: mesos }

        openstack:
            projects:
                inner: { cloud: inner }
            networks:
                lan: { cidr: 10.55.0.0/24, router: { external: provider } }
                storage: { cidr: 10.56.0.0/24 }
            failureDomains:
                az1: { volumeZone: az1, network: lan }
                az2: { volumeZone: az2, network: lan }
            images:
                debian: { name: debian-12.1 }
            keyPairs:
                inner: { publicKeyFile: /var/lib/pulumi-mesos/hybrid/id_ed25519.pub }
        firewall: { admins: [10.77.0.1/32] }

        hosts:
            gate1: { kind: openstack, flavor: m1.tiny, address: 10.55.0.5, zone: az1, floatingIp: { pool: provider } }
            head1:
                kind: openstack
                flavor: m1.small
                address: 10.55.0.11
                zone: az1
                bootVolume: { sizeGiB: 3, type: standard }
            work1:
                kind: openstack
                flavor: m1.tiny
                address: 10.55.0.21
                zone: az2
                dataVolume: { sizeGiB: 1, mount: /data, filesystem: xfs }
                extraNetworks: [{ network: storage, address: 10.56.0.21 }]

        zookeeper: { members: { head1: 1 }, heapMiB: 128 }
        masters: { members: [head1] }
        pools:
            work:
                hosts: [work1]
                resources: { cpus: 1, memMiB: 256, diskMiB: 512 }
                dataDir: /data/mesos
                systemdSupport: false # the machines are containers
