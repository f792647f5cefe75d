/** Renders the files of hosts from ansible-templates/templates. */
import nunjucks from "nunjucks";
import addressLaunch from "../../ansible-templates/templates/address-launch.j2";
import autoscalerUnit from "../../ansible-templates/templates/autoscaler.service.j2";
import backupService from "../../ansible-templates/templates/backup.service.j2";
import backupTimer from "../../ansible-templates/templates/backup.timer.j2";
import dataBackupService from "../../ansible-templates/templates/data-backup.service.j2";
import dataBackupTimer from "../../ansible-templates/templates/data-backup.timer.j2";
import cleanerUnit from "../../ansible-templates/templates/cleaner.service.j2";
import dockerClient from "../../ansible-templates/templates/docker-client.j2";
import firewallRules from "../../ansible-templates/templates/firewall.nft.j2";
import firewallUnit from "../../ansible-templates/templates/firewall.service.j2";
import environmentFile from "../../ansible-templates/templates/flags.env.j2";
import haproxyDrain from "../../ansible-templates/templates/haproxy-drain.conf.j2";
import haproxyUnit from "../../ansible-templates/templates/haproxy.service.j2";
import keepalivedConfig from "../../ansible-templates/templates/keepalived.conf.j2";
import keepalivedUnit from "../../ansible-templates/templates/keepalived.service.j2";
import log4j from "../../ansible-templates/templates/log4j.properties.j2";
import logback from "../../ansible-templates/templates/logback.xml.j2";
import keystore from "../../ansible-templates/templates/make-keystore.j2";
import maskedLaunch from "../../ansible-templates/templates/masked-launch.j2";
import agentSocket from "../../ansible-templates/templates/mesos-agent.socket.j2";
import launch from "../../ansible-templates/templates/mesos-launch.j2";
import mesosUnit from "../../ansible-templates/templates/mesos.service.j2";
import nameServerStop from "../../ansible-templates/templates/name-server-stop.conf.j2";
import nodeExporterLaunch from "../../ansible-templates/templates/node-exporter-launch.j2";
import nodeExporterUnit from "../../ansible-templates/templates/node-exporter.service.j2";
import programLaunch from "../../ansible-templates/templates/program-launch.j2";
import programUnit from "../../ansible-templates/templates/program.service.j2";
import registryLaunch from "../../ansible-templates/templates/registry-launch.j2";
import prometheusUnit from "../../ansible-templates/templates/prometheus.service.j2";
import rootCgroup from "../../ansible-templates/templates/root-cgroup.conf.j2";
import schedulerUnit from "../../ansible-templates/templates/scheduler.service.j2";
import workloadUnit from "../../ansible-templates/templates/workload.service.j2";
import zooCfg from "../../ansible-templates/templates/zoo.cfg.j2";
import zookeeperUnit from "../../ansible-templates/templates/zookeeper.service.j2";
import { escapeProperty } from "../../common/formats/properties";
import { quoteUnitArgument } from "../../common/formats/systemd";

const environment = new nunjucks.Environment([], {
    autoescape: false,
    throwOnUndefined: true,
    trimBlocks: true,
    lstripBlocks: true,
});
environment.addFilter("argument", quoteUnitArgument);
environment.addFilter("property", escapeProperty);

const templates = {
    "address-launch": addressLaunch,
    "autoscaler.service": autoscalerUnit,
    "backup.service": backupService,
    "backup.timer": backupTimer,
    "data-backup.service": dataBackupService,
    "data-backup.timer": dataBackupTimer,
    "cleaner.service": cleanerUnit,
    "docker-client": dockerClient,
    "firewall.nft": firewallRules,
    "firewall.service": firewallUnit,
    "flags.env": environmentFile,
    "haproxy-drain.conf": haproxyDrain,
    "haproxy.service": haproxyUnit,
    "keepalived.conf": keepalivedConfig,
    "keepalived.service": keepalivedUnit,
    "log4j.properties": log4j,
    "logback.xml": logback,
    "make-keystore": keystore,
    "masked-launch": maskedLaunch,
    "mesos-agent.socket": agentSocket,
    "mesos-launch": launch,
    "mesos.service": mesosUnit,
    "name-server-stop.conf": nameServerStop,
    "node-exporter-launch": nodeExporterLaunch,
    "node-exporter.service": nodeExporterUnit,
    "program-launch": programLaunch,
    "program.service": programUnit,
    "registry-launch": registryLaunch,
    "prometheus.service": prometheusUnit,
    "root-cgroup.conf": rootCgroup,
    "scheduler.service": schedulerUnit,
    "workload.service": workloadUnit,
    "zoo.cfg": zooCfg,
    "zookeeper.service": zookeeperUnit,
};
/** By their text. A large site renders each template thousands of times. */
const compiled = new Map<string, nunjucks.Template>();

/** Name of a template, without `.j2`. */
export type TemplateName = keyof typeof templates;

/**
 * Renders a template that is kept elsewhere, such as a workload's.
 *
 * @param name for error messages
 * @throws {Error} when a value that the template uses is missing
 */
export function renderText(name: string, text: string, values: object): string {
    const template = compiled.get(text) ?? new nunjucks.Template(text, environment, name, true);
    compiled.set(text, template);
    return template.render(values);
}

/** @throws {Error} when a value that the template uses is missing */
export const renderTemplate = (name: TemplateName, values: object): string => renderText(name, templates[name], values);
