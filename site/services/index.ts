/** The registry of the core's own services. */
import { autoscaler } from "./autoscaler";
import { backup, dataBackup } from "./backup";
import { loadBalancer, nameServer } from "./discovery";
import { frontPage } from "./frontPage";
import { loginProxy } from "./login";
import { monitoring, nodeExporter } from "./monitoring";
import { frameworkRelay } from "./relay";
import { coreServices } from "./service";

// The order shows in the files on hosts. Add a new service before the last two, which watch all that is planned before them.
coreServices.register(() => [
    loadBalancer,
    nameServer,
    frameworkRelay,
    autoscaler,
    frontPage,
    loginProxy,
    backup,
    dataBackup,
    nodeExporter,
    monitoring,
]);
