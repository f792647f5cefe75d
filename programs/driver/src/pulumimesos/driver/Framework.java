package pulumimesos.driver;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.mesos.Protos.FrameworkID;
import org.apache.mesos.Protos.FrameworkInfo;
import org.apache.mesos.scheduler.Protos.Call;

/** What a new master must be told about the framework. The lock of {@link Lifecycle} guards it. */
final class Framework {
    // SUBSCRIBE is the only call whose field numbers in v1 differ from those of the unversioned classes.
    private static final int V1_SUPPRESSED_ROLES = 2;
    private static final int V1_OFFER_CONSTRAINTS = 3;

    private FrameworkInfo info;
    private Set<String> suppressedRoles;
    /** Encoded, because Metronome's mesos.jar has no class for them. */
    private ByteString offerConstraints = ByteString.EMPTY;

    private boolean rolesChanged;
    private boolean infoChanged;

    Framework(FrameworkInfo info, Collection<String> suppressedRoles) {
        this.info = withDefaults(info);
        this.suppressedRoles = new TreeSet<>(suppressedRoles);
    }

    FrameworkID id() {
        return info.getId();
    }

    boolean hasId() {
        return !id().getValue().isEmpty();
    }

    boolean isPartitionAware() {
        return info.getCapabilitiesList().stream()
                .anyMatch(capability -> capability.getType() == FrameworkInfo.Capability.Type.PARTITION_AWARE);
    }

    Call subscribe() {
        rolesChanged = false;
        infoChanged = false;
        UnknownFieldSet.Builder fields = UnknownFieldSet.newBuilder();
        for (String role : suppressedRoles) {
            fields.mergeField(V1_SUPPRESSED_ROLES, field(ByteString.copyFromUtf8(role)));
        }
        if (!offerConstraints.isEmpty()) {
            fields.mergeField(V1_OFFER_CONSTRAINTS, field(offerConstraints));
        }
        Call.Subscribe.Builder subscribe =
                Call.Subscribe.newBuilder().setFrameworkInfo(info).setUnknownFields(fields.build());
        Call.Builder call = Calls.of(Call.Type.SUBSCRIBE).setSubscribe(subscribe);
        return (hasId() ? call.setFrameworkId(id()) : call).build();
    }

    /** Records the id, and returns the calls for what has changed while SUBSCRIBE was under way. */
    List<Call.Builder> subscribed(FrameworkID id) {
        info = info.toBuilder().setId(id).build();
        List<Call.Builder> calls = new ArrayList<>();
        if (infoChanged) {
            calls.add(updateCall());
        } else if (rolesChanged) {
            calls.add(Calls.of(Call.Type.REVIVE));
            if (!suppressedRoles.isEmpty()) {
                calls.add(suppress(new ArrayList<>(suppressedRoles)));
            }
        }
        return calls;
    }

    /** No roles stand for all of them. */
    Call.Builder suppress(Collection<String> roles) {
        rolesChanged |= suppressedRoles.addAll(roles.isEmpty() ? info.getRolesList() : roles);
        return Calls.of(Call.Type.SUPPRESS)
                .setSuppress(Call.Suppress.newBuilder().addAllRoles(roles));
    }

    /** No roles stand for all of them. */
    Call.Builder revive(Collection<String> roles) {
        rolesChanged |= suppressedRoles.removeIf(role -> roles.isEmpty() || roles.contains(role));
        return Calls.of(Call.Type.REVIVE).setRevive(Call.Revive.newBuilder().addAllRoles(roles));
    }

    Call.Builder update(FrameworkInfo newInfo, Collection<String> suppressed, ByteString constraints) {
        info = withDefaults(newInfo);
        suppressedRoles = new TreeSet<>(suppressed);
        offerConstraints = constraints;
        infoChanged = true;
        return updateCall();
    }

    private Call.Builder updateCall() {
        UnknownFieldSet constraints = UnknownFieldSet.newBuilder()
                .addField(Call.UpdateFramework.OFFER_CONSTRAINTS_FIELD_NUMBER, field(offerConstraints))
                .build();
        return Calls.of(Call.Type.UPDATE_FRAMEWORK)
                .setUpdateFramework(Call.UpdateFramework.newBuilder()
                        .setFrameworkInfo(info)
                        .addAllSuppressedRoles(suppressedRoles)
                        .setUnknownFields(constraints));
    }

    private static UnknownFieldSet.Field field(ByteString value) {
        return UnknownFieldSet.Field.newBuilder().addLengthDelimited(value).build();
    }

    private static FrameworkInfo withDefaults(FrameworkInfo given) {
        FrameworkInfo.Builder info = given.toBuilder();
        if (given.getId().getValue().isEmpty()) {
            info.clearId();
        }
        if (given.getUser().isEmpty()) {
            info.setUser(System.getProperty("user.name"));
        }
        if (given.getHostname().isEmpty()) {
            try {
                info.setHostname(InetAddress.getLocalHost().getHostName());
            } catch (UnknownHostException error) {
                info.clearHostname();
            }
        }
        return info.build();
    }
}
