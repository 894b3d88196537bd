package provider

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"terraform-provider-tessera/internal/api"
	"tessera.internal/tessera"
)

// model is a pointer to the attributes of one resource. Its methods call the API and fill in computed attributes.
// After an error, the attributes are not used.
type model[M any] interface {
	*M
	schema() schema.Schema
	// identify sets the attributes that read needs, from the id of an import.
	identify(ctx context.Context, op operation, id string) error
	read(ctx context.Context, op operation) (etag string, err error)
	create(ctx context.Context, op operation) error
	update(ctx context.Context, op operation, before M, etag string) error
	delete(ctx context.Context, op operation) error
}

// operation is one call from Terraform.
type operation struct {
	client      *api.Client
	diagnostics *diag.Diagnostics
	// config is set for create and update. Only it has the values of write-only attributes.
	config tfsdk.Config
	// lastWrite is the response to the last write. A node that has applied that one has applied the earlier ones too.
	lastWrite *tessera.Response
}

// write returns the options of a write. Unless etag is empty, the resource must have it.
func (op operation) write(etag string) []tessera.Option { return api.WriteOptions(etag, op.lastWrite) }

func (op operation) finish() {
	if op.lastWrite.IsPending() {
		op.warnOfLateNode()
	}
}

func (op operation) warnOfLateNode() {
	op.diagnostics.AddWarning("A node has not applied the change yet",
		"The change is stored, and every node will get it. `tessera platform nodes` shows which node is late.")
}

// createIfAbsent is for resources whose create request would also overwrite one that exists.
func createIfAbsent[M any, P model[M]](ctx context.Context, op operation, name string, planned P) error {
	current := *planned
	_, err := P(&current).read(ctx, op)
	if err == nil {
		return fmt.Errorf("%q exists: import it", name)
	}
	if !api.IsNotFound(err) {
		return err
	}
	return planned.update(ctx, op, *planned, "")
}

// errorOf drops the result of a call.
func errorOf[T any](_ T, err error) error { return err }

// lifecycle makes a Terraform resource of a model.
type lifecycle[M any, P model[M]] struct {
	name   string
	client *api.Client
}

func newResource[M any, P model[M]](name string) func() resource.Resource {
	return func() resource.Resource { return &lifecycle[M, P]{name: name} }
}

func (l *lifecycle[M, P]) begin(diagnostics *diag.Diagnostics, config tfsdk.Config) operation {
	return operation{client: l.client, diagnostics: diagnostics, config: config, lastWrite: new(tessera.Response)}
}

func (l *lifecycle[M, P]) Metadata(_ context.Context, _ resource.MetadataRequest, resp *resource.MetadataResponse) {
	resp.TypeName = l.name
}

func (l *lifecycle[M, P]) Schema(_ context.Context, _ resource.SchemaRequest, resp *resource.SchemaResponse) {
	resp.Schema = P(new(M)).schema()
}

func (l *lifecycle[M, P]) Configure(_ context.Context, req resource.ConfigureRequest, _ *resource.ConfigureResponse) {
	// There is no client while Terraform only validates.
	l.client, _ = req.ProviderData.(*api.Client)
}

func (l *lifecycle[M, P]) Create(ctx context.Context, req resource.CreateRequest, resp *resource.CreateResponse) {
	var planned M
	if resp.Diagnostics.Append(req.Plan.Get(ctx, &planned)...); resp.Diagnostics.HasError() {
		return
	}
	op := l.begin(&resp.Diagnostics, req.Config)
	defer op.finish()
	err := P(&planned).create(ctx, op)
	if api.IsStaleAfterRetry(err) && l.readIfAsPlanned(ctx, op, req.Plan, &planned) {
		err = nil
	}
	if err != nil {
		resp.Diagnostics.AddError("Cannot create "+l.name, err.Error())
		return
	}
	resp.Diagnostics.Append(resp.State.Set(ctx, planned)...)
}

func (l *lifecycle[M, P]) Read(ctx context.Context, _ resource.ReadRequest, resp *resource.ReadResponse) {
	_, err := l.refresh(ctx, operation{client: l.client, diagnostics: &resp.Diagnostics}, &resp.State)
	if api.IsNotFound(err) {
		resp.State.RemoveResource(ctx)
	} else if err != nil {
		resp.Diagnostics.AddError("Cannot read "+l.name, err.Error())
	}
}

func (l *lifecycle[M, P]) refresh(ctx context.Context, op operation, state *tfsdk.State) (etag string, err error) {
	var current M
	if op.diagnostics.Append(state.Get(ctx, &current)...); op.diagnostics.HasError() {
		return "", errors.New("the state is not valid")
	}
	if etag, err = P(&current).read(ctx, op); err == nil {
		op.diagnostics.Append(state.Set(ctx, current)...)
	}
	return etag, err
}

func (l *lifecycle[M, P]) Update(ctx context.Context, req resource.UpdateRequest, resp *resource.UpdateResponse) {
	var before, planned M
	resp.Diagnostics.Append(req.State.Get(ctx, &before)...)
	if resp.Diagnostics.Append(req.Plan.Get(ctx, &planned)...); resp.Diagnostics.HasError() {
		return
	}
	op := l.begin(&resp.Diagnostics, req.Config)
	defer op.finish()
	if err := l.updateIfUnchanged(ctx, op, req, before, &planned); err != nil {
		resp.Diagnostics.AddError("Cannot update "+l.name, err.Error())
		return
	}
	resp.Diagnostics.Append(resp.State.Set(ctx, planned)...)
}

// updateIfUnchanged writes with the current ETag, if that overwrites nothing that the plan has not shown.
// The ETag from the time of the plan would often be stale: a tenant shares it with its settings, and a new plan also
// changes that of its quotas.
func (l *lifecycle[M, P]) updateIfUnchanged(ctx context.Context, op operation, req resource.UpdateRequest, before M, planned P) error {
	const attempts = 3
	mayBeDone := false
	for attempt := 1; ; attempt++ {
		current := req.State
		etag, err := l.refresh(ctx, op, &current)
		if err != nil {
			return err
		}
		if mayBeDone && !current.Raw.Equal(req.State.Raw) && l.readIfAsPlanned(ctx, op, req.Plan, planned) {
			return nil
		}
		if !isBeforeOrPlanned(current.Raw, req.State.Raw, req.Plan.Raw) {
			return errors.New("it was changed after the plan was made: plan again")
		}
		if err = planned.update(ctx, op, before, etag); !errors.Is(err, tessera.ErrStaleRevision) || attempt == attempts {
			return err
		}
		mayBeDone = mayBeDone || api.IsStaleAfterRetry(err)
	}
}

// readIfAsPlanned finds out whether a write was done although its answer was lost. If so, it fills in result.
func (l *lifecycle[M, P]) readIfAsPlanned(ctx context.Context, op operation, plan tfsdk.Plan, result P) bool {
	current := tfsdk.State(plan)
	if _, err := l.refresh(ctx, op, &current); err != nil || !current.Raw.IsFullyKnown() {
		return false
	}
	found := attributesOf(current.Raw)
	for name, planned := range attributesOf(plan.Raw) {
		if planned.IsKnown() && !planned.Equal(found[name]) {
			return false
		}
	}
	op.diagnostics.Append(current.Get(ctx, result)...)
	return true
}

// isBeforeOrPlanned reports whether each attribute has one of the two values that the plan has shown. It can have the
// planned one already: renaming a policy changes the policy_name of all logins that use it.
func isBeforeOrPlanned(current, before, planned tftypes.Value) bool {
	from, to := attributesOf(before), attributesOf(planned)
	for name, value := range attributesOf(current) {
		if !value.Equal(from[name]) && !value.Equal(to[name]) {
			return false
		}
	}
	return true
}

func attributesOf(resource tftypes.Value) map[string]tftypes.Value {
	var attributes map[string]tftypes.Value
	// It cannot fail: a resource is an object.
	_ = resource.As(&attributes)
	return attributes
}

func (l *lifecycle[M, P]) Delete(ctx context.Context, req resource.DeleteRequest, resp *resource.DeleteResponse) {
	var current M
	if resp.Diagnostics.Append(req.State.Get(ctx, &current)...); resp.Diagnostics.HasError() {
		return
	}
	op := l.begin(&resp.Diagnostics, tfsdk.Config{})
	defer op.finish()
	if err := P(&current).delete(ctx, op); err != nil && !api.IsNotFound(err) {
		resp.Diagnostics.AddError("Cannot delete "+l.name, err.Error())
	}
}

func (l *lifecycle[M, P]) ImportState(ctx context.Context, req resource.ImportStateRequest, resp *resource.ImportStateResponse) {
	var imported M
	op := operation{client: l.client, diagnostics: &resp.Diagnostics}
	if err := P(&imported).identify(ctx, op, req.ID); err != nil {
		resp.Diagnostics.AddError("Cannot import "+l.name, err.Error())
		return
	}
	resp.Diagnostics.Append(resp.State.Set(ctx, imported)...)
}
