package provider

import (
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"maps"
	"net/http"
	"reflect"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"terraform-provider-tessera/internal/api"
)

type settings struct {
	TenantID string `tfsdk:"tenant_id"`
	// Values is JSON, because only the server knows the names and types of settings.
	Values string `tfsdk:"values"`
}

func (*settings) schema() schema.Schema {
	return schema.Schema{
		Description: "Some settings of a tenant. One that is removed from here gets its default again.",
		Attributes: map[string]schema.Attribute{
			"tenant_id": tenantReference(),
			"values":    schema.StringAttribute{Description: "The settings by name: jsonencode({ … }).", Required: true},
		},
	}
}

// decode leaves out null values: in Terraform, null means that something is not set.
func (s *settings) decode() (api.Object, error) {
	var values api.Object
	// Version 1 would silently replace half a surrogate pair. A stored state may have a name twice.
	if err := jsonv2.Unmarshal([]byte(s.Values), &values, jsontext.AllowDuplicateNames(true)); err != nil || values == nil {
		return nil, errors.New("values must be a JSON object")
	}
	maps.DeleteFunc(values, func(_ string, value any) bool { return value == nil })
	return values, nil
}

func (s *settings) encode(values api.Object) error {
	text, err := json.Marshal(values)
	s.Values = string(text)
	return err
}

// tenantSettings is a tenant with all settings that the server has, also those that the SDK does not know.
type tenantSettings struct {
	ID       string     `json:"id"`
	Settings api.Object `json:"settings"`
	// Managed has the names of the settings that its template decides.
	Managed []string `json:"managed_settings"`
}

func getSettings(ctx context.Context, client *api.Client, slugOrID string) (owner tenantSettings, etag string, err error) {
	etag, err = client.Get(ctx, api.Path("tenants", slugOrID), &owner)
	// The API leaves this setting out while it has its default.
	if owner.Settings != nil && owner.Settings["queue_overflow"] == nil {
		owner.Settings["queue_overflow"] = "wait"
	}
	return owner, etag, err
}

// identify takes all settings but those of a template, because the API does not say which ones were set.
func (s *settings) identify(ctx context.Context, op operation, id string) error {
	owner, _, err := getSettings(ctx, op.client, id)
	if err != nil {
		return err
	}
	s.TenantID = owner.ID
	for _, name := range owner.Managed {
		delete(owner.Settings, name)
	}
	return s.encode(owner.Settings)
}

func (s *settings) read(ctx context.Context, op operation) (string, error) {
	known, err := s.decode()
	if err != nil {
		return "", err
	}
	owner, etag, err := getSettings(ctx, op.client, s.TenantID)
	if err != nil {
		return "", err
	}
	maps.DeleteFunc(owner.Settings, func(name string, _ any) bool { return known[name] == nil })
	for _, name := range owner.Managed {
		if known[name] != nil && !reflect.DeepEqual(known[name], owner.Settings[name]) {
			op.diagnostics.AddWarning("A template overrides the setting "+name, "Change it in the template, and remove it from tessera_settings.")
			owner.Settings[name] = known[name]
		}
	}
	// Equal values keep their text, so that white space is no change.
	if reflect.DeepEqual(known, owner.Settings) {
		return etag, nil
	}
	return etag, s.encode(owner.Settings)
}

func (s *settings) create(ctx context.Context, op operation) error {
	return s.update(ctx, op, settings{Values: "{}"}, "")
}

func (s *settings) update(ctx context.Context, op operation, before settings, etag string) error {
	former, err := before.decode()
	if err != nil {
		return err
	}
	values, err := s.decode()
	if err != nil {
		return err
	}
	owner, _, err := getSettings(ctx, op.client, s.TenantID)
	if err != nil {
		return err
	}
	patch := mergePatch(former, values)
	for _, name := range owner.Managed {
		delete(patch, name)
	}
	applied, err := op.client.Write(ctx, api.Request{
		Method:  http.MethodPatch,
		Path:    api.Path("tenants", s.TenantID),
		Body:    api.Object{"settings": patch},
		IfMatch: etag,
	}, nil)
	if err == nil && !applied {
		op.warnOfLateNode()
	}
	return err
}

func (s *settings) delete(ctx context.Context, op operation) error {
	none := settings{TenantID: s.TenantID, Values: "{}"}
	return none.update(ctx, op, *s, "")
}
