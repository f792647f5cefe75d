/** The Pulumi plugin `mesos`, with the workloads that it must know. */
import "./workloads/traits";
import "./provider/main";
