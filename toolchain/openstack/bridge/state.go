package bridge

import (
	"context"

	"github.com/pulumi/pulumi-terraform-bridge/v3/pkg/reservedkeys"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
)

// flattenPolicies reads a server group that an earlier build of this plugin recorded with its policy in a list. The bridge would
// plan an update for the list, and server groups cannot be updated.
func flattenPolicies(_ context.Context, state resource.PropertyMap) (resource.PropertyMap, error) {
	policies := state["policies"]
	if !policies.IsArray() {
		return state, nil
	}
	flat := state.Copy()
	delete(flat, "policies")
	if list := policies.ArrayValue(); len(list) > 0 {
		flat["policies"] = list[0]
	}
	// It describes the old shape. Without it, the bridge derives Terraform's state from the schema.
	delete(flat, reservedkeys.RawStateDelta)
	return flat, nil
}
