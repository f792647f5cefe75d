package pulumimesos.driver;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.mesos.Protos.ExecutorID;
import org.apache.mesos.Protos.Filters;
import org.apache.mesos.Protos.Offer;
import org.apache.mesos.Protos.OfferID;
import org.apache.mesos.Protos.Request;
import org.apache.mesos.Protos.SlaveID;
import org.apache.mesos.Protos.TaskID;
import org.apache.mesos.Protos.TaskInfo;
import org.apache.mesos.Protos.TaskState;
import org.apache.mesos.Protos.TaskStatus;
import org.apache.mesos.scheduler.Protos.Call;

/** Builds calls of the scheduler API, without the framework's id. They have the same encoding as those of v1. */
final class Calls {
    private Calls() {}

    static Call.Builder of(Call.Type type) {
        return Call.newBuilder().setType(type);
    }

    static Call.Builder accept(Collection<OfferID> offers, Collection<Offer.Operation> operations, Filters filters) {
        return of(Call.Type.ACCEPT)
                .setAccept(Call.Accept.newBuilder()
                        .addAllOfferIds(offers)
                        .addAllOperations(operations)
                        .setFilters(filters));
    }

    static Offer.Operation launch(Collection<TaskInfo> tasks) {
        return Offer.Operation.newBuilder()
                .setType(Offer.Operation.Type.LAUNCH)
                .setLaunch(Offer.Operation.Launch.newBuilder().addAllTaskInfos(tasks))
                .build();
    }

    /** By the field's name, because Spark's mesos.jar does not have it. */
    static boolean hasId(Offer.Operation operation) {
        return operation.getAllFields().keySet().stream().anyMatch(field -> "id".equals(field.getName()));
    }

    static Call.Builder decline(OfferID offer, Filters filters) {
        return of(Call.Type.DECLINE)
                .setDecline(Call.Decline.newBuilder().addOfferIds(offer).setFilters(filters));
    }

    static Call.Builder kill(TaskID task) {
        return of(Call.Type.KILL).setKill(Call.Kill.newBuilder().setTaskId(task));
    }

    static Call.Builder request(Collection<Request> requests) {
        return of(Call.Type.REQUEST).setRequest(Call.Request.newBuilder().addAllRequests(requests));
    }

    static Call.Builder acknowledge(TaskStatus status) {
        return of(Call.Type.ACKNOWLEDGE)
                .setAcknowledge(Call.Acknowledge.newBuilder()
                        .setSlaveId(status.getSlaveId())
                        .setTaskId(status.getTaskId())
                        .setUuid(status.getUuid()));
    }

    static Call.Builder message(ExecutorID executor, SlaveID agent, byte[] data) {
        return of(Call.Type.MESSAGE)
                .setMessage(Call.Message.newBuilder()
                        .setExecutorId(executor)
                        .setSlaveId(agent)
                        .setData(ByteString.copyFrom(data)));
    }

    static Call.Builder reconcile(Collection<TaskStatus> statuses) {
        Call.Reconcile.Builder reconcile = Call.Reconcile.newBuilder();
        for (TaskStatus status : statuses) {
            Call.Reconcile.Task.Builder task = reconcile.addTasksBuilder().setTaskId(status.getTaskId());
            if (status.hasSlaveId()) {
                task.setSlaveId(status.getSlaveId());
            }
        }
        return of(Call.Type.RECONCILE).setReconcile(reconcile);
    }

    /** The updates for the tasks of an ACCEPT that no master has received. */
    static List<TaskStatus> droppedTasks(Call.Accept accept, boolean partitionAware) {
        List<TaskInfo> tasks = new ArrayList<>();
        for (Offer.Operation operation : accept.getOperationsList()) {
            tasks.addAll(operation.getLaunch().getTaskInfosList());
            tasks.addAll(operation.getLaunchGroup().getTaskGroup().getTasksList());
        }
        TaskStatus.Builder status = TaskStatus.newBuilder()
                .setState(partitionAware ? TaskState.TASK_DROPPED : TaskState.TASK_LOST)
                .setSource(TaskStatus.Source.SOURCE_MASTER)
                .setReason(TaskStatus.Reason.REASON_MASTER_DISCONNECTED)
                .setMessage("Master disconnected")
                .setTimestamp(System.currentTimeMillis() / 1000.0);
        return tasks.stream()
                .map(task -> status.setTaskId(task.getTaskId()).build())
                .collect(Collectors.toList());
    }
}
