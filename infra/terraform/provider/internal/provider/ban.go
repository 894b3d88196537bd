package provider

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/terraform-plugin-framework-validators/setvalidator"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"

	"terraform-provider-tessera/internal/api"
	"tessera.internal/tessera"
)

type ban struct {
	object
	ClientIDs []string `tfsdk:"client_ids"`
	Usernames []string `tfsdk:"usernames"`
	Addresses []string `tfsdk:"addresses"`
	Reason    string   `tfsdk:"reason"`
	ExpiresAt *string  `tfsdk:"expires_at"`
}

func (*ban) schema() schema.Schema {
	clientIDs := setWithDefault("Client identifiers.")
	clientIDs.Validators = []validator.Set{setvalidator.AtLeastOneOf(path.MatchRoot("usernames"), path.MatchRoot("addresses"))}
	reason := textWithDefault("", "")
	reason.Description = "Why the devices are banned."
	return objectSchema("Devices that may not connect. A device is banned if one value matches.", attributes{
		"client_ids": clientIDs,
		"usernames":  setWithDefault("User names, without the tenant."),
		"addresses":  setWithDefault("IP addresses, or ranges such as 192.0.2.0/24."),
		"reason":     reason,
		"expires_at": optionalTime("When it ends. Default: never."),
	})
}

func (b *ban) read(ctx context.Context, op operation) (string, error) {
	found, err := op.client.GetBan(ctx, b.TenantID, b.Name)
	// The API deletes an expired ban when it needs the room, and would refuse to create it again.
	if api.IsNotFound(err) && b.hasExpired() {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	b.ClientIDs, b.Usernames, b.Addresses = asSet(found.ClientIDs), asSet(found.Usernames), asSet(found.Addresses)
	b.Reason, b.ExpiresAt = found.Reason, timeText(found.ExpiresAt, b.ExpiresAt)
	return found.ETag, nil
}

func (b *ban) hasExpired() bool {
	end, err := parseTime(b.ExpiresAt)
	return err == nil && !end.IsZero() && end.Before(time.Now())
}

func (b *ban) create(ctx context.Context, op operation) error {
	if b.hasExpired() {
		return fmt.Errorf("expires_at must be in the future, and is %s", *b.ExpiresAt)
	}
	return createIfAbsent(ctx, op, b.Name, b)
}

func (b *ban) update(ctx context.Context, op operation, _ ban, etag string) error {
	expiresAt, err := parseTime(b.ExpiresAt)
	if err != nil {
		return err
	}
	return errorOf(op.client.PutBan(ctx, b.TenantID, b.Name, tessera.BanPut{
		ClientIDs: b.ClientIDs,
		Usernames: b.Usernames,
		Addresses: b.Addresses,
		Reason:    nilIfZero(b.Reason),
		ExpiresAt: expiresAt,
	}, op.write(etag)...))
}

func (b *ban) delete(ctx context.Context, op operation) error {
	return errorOf(op.client.DeleteBan(ctx, b.TenantID, b.Name, op.write("")...))
}
