package provider

import (
	"context"
	"errors"
	"net/http"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"

	"terraform-provider-tessera/internal/api"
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
}

func (op operation) write(ctx context.Context, request api.Request, answer any) error {
	applied, err := op.client.Write(ctx, request, answer)
	if err == nil && !applied {
		op.diagnostics.AddWarning("A node has not applied the change yet",
			"The change is stored, and every node will get it. `tessera platform nodes` shows which node is late.")
	}
	return err
}

func (op operation) delete(ctx context.Context, path string) error {
	return op.write(ctx, api.Request{Method: http.MethodDelete, Path: path}, nil)
}

// lifecycle makes a Terraform resource of a model.
type lifecycle[M any, P model[M]] struct {
	name   string
	client *api.Client
}

func newResource[M any, P model[M]](name string) func() resource.Resource {
	return func() resource.Resource { return &lifecycle[M, P]{name: name} }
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
	op := operation{client: l.client, diagnostics: &resp.Diagnostics, config: req.Config}
	if err := P(&planned).create(ctx, op); err != nil {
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
	op := operation{client: l.client, diagnostics: &resp.Diagnostics, config: req.Config}
	write := func(etag string) error { return P(&planned).update(ctx, op, before, etag) }
	if err := l.ifUnchanged(ctx, op, req.State, write); err != nil {
		resp.Diagnostics.AddError("Cannot update "+l.name, err.Error())
		return
	}
	resp.Diagnostics.Append(resp.State.Set(ctx, planned)...)
}

// ifUnchanged calls write with the current ETag, if the resource still has the attributes that the plan was made for.
// The ETag from the time of the plan would often be stale: a tenant shares it with its settings, and a new plan also
// changes that of its quotas.
func (l *lifecycle[M, P]) ifUnchanged(ctx context.Context, op operation, before tfsdk.State, write func(string) error) error {
	const attempts = 3
	for attempt := 1; ; attempt++ {
		current := before
		etag, err := l.refresh(ctx, op, &current)
		if err != nil {
			return err
		}
		if !current.Raw.Equal(before.Raw) {
			return errors.New("it was changed after the plan was made: plan again")
		}
		if err := write(etag); !api.IsStale(err) || attempt == attempts {
			return err
		}
	}
}

func (l *lifecycle[M, P]) Delete(ctx context.Context, req resource.DeleteRequest, resp *resource.DeleteResponse) {
	var current M
	if resp.Diagnostics.Append(req.State.Get(ctx, &current)...); resp.Diagnostics.HasError() {
		return
	}
	err := P(&current).delete(ctx, operation{client: l.client, diagnostics: &resp.Diagnostics})
	if err != nil && !api.IsNotFound(err) {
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
