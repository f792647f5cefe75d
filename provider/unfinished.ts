/**
 * Changes that have failed half-way. The engine records the resource with the reason, and these things follow:
 *
 * - The next run reads the resource before it compares, so it finds what is really there, whatever the program declares by then.
 * - It then updates the resource even if nothing differs, because an app or a host that is as declared may still not be healthy.
 */
import * as grpc from "@grpc/grpc-js";
import * as rpc from "@pulumi/pulumi/proto/provider_pb";
import { Status } from "@pulumi/pulumi/proto/status_pb";
import { Any } from "google-protobuf/google/protobuf/any_pb";
import type { Struct } from "google-protobuf/google/protobuf/struct_pb";

/** The resource exists, but its last change is unfinished. */
export class UnfinishedError extends Error {
    public constructor(
        message: string,
        private readonly id: string,
        private readonly outputs: Struct,
        /** Only after a refresh. */
        private readonly inputs?: Struct,
    ) {
        super(message);
    }

    /** The protocol reports such a resource in a trailer of the gRPC status. */
    public toServiceError(): Partial<grpc.ServiceError> {
        const { message } = this;
        const detail = new rpc.ErrorResourceInitFailed();
        detail.setId(this.id);
        detail.setProperties(this.outputs);
        detail.setInputs(this.inputs);
        detail.setReasonsList([message]);
        detail.setRefreshBeforeUpdate(true);
        const any = new Any();
        any.pack(detail.serializeBinary(), "pulumirpc.ErrorResourceInitFailed");
        const status = new Status();
        status.setCode(grpc.status.UNKNOWN);
        status.setMessage(message);
        status.addDetails(any);
        const metadata = new grpc.Metadata();
        metadata.add("grpc-status-details-bin", Buffer.from(status.serializeBinary()));
        return { code: grpc.status.UNKNOWN, message, metadata };
    }
}
