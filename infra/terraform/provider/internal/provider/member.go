package provider

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"terraform-provider-tessera/internal/api"
	"tessera.internal/tessera"
)

// member is an invitation until the person accepts it, and a membership from then on. The API has no other way to join.
type member struct {
	OrganizationID string             `tfsdk:"organization_id"`
	Email          string             `tfsdk:"email"`
	Role           tessera.MemberRole `tfsdk:"role"`
	UserID         types.String       `tfsdk:"user_id"`
	InvitationID   types.String       `tfsdk:"invitation_id"`
	Token          types.String       `tfsdk:"invitation_token"`
}

func (*member) schema() schema.Schema {
	return schema.Schema{
		Description: "A member of an organization. The person is invited, and again if the invitation expires or they leave.",
		Attributes: attributes{
			"organization_id": organizationReference(),
			"email":           immutable("The person's email address."),
			"role":            schema.StringAttribute{Description: "viewer, developer, admin or owner.", Required: true},
			"user_id":         schema.StringAttribute{Description: "The id of the user. Null until they have joined.", Computed: true},
			"invitation_id":   schema.StringAttribute{Description: "The id of the open invitation.", Computed: true},
			"invitation_token": schema.StringAttribute{
				Description: "The token of the open invitation, for you to pass on. Null if it was mailed, and after an import.",
				Computed:    true,
				Sensitive:   true,
			},
		},
	}
}

func (m *member) identify(ctx context.Context, op operation, id string) (err error) {
	owner, email, _ := strings.Cut(id, "/")
	if owner == "" || email == "" {
		return fmt.Errorf("%q must have the form ORGANIZATION/EMAIL", id)
	}
	m.Email = email
	m.OrganizationID, err = findOrganizationID(ctx, op.client, owner)
	return err
}

// read looks for the invitation first. In the other order, it would miss a person who joins between the two requests.
func (m *member) read(ctx context.Context, op operation) (string, error) {
	for invitation, err := range op.client.ListInvitations(ctx, m.OrganizationID).All() {
		if err != nil {
			return "", err
		}
		if strings.EqualFold(invitation.Email, m.Email) {
			m.setInvited(&invitation)
			return "", nil
		}
	}
	found, err := op.client.GetMember(ctx, m.OrganizationID, m.Email)
	if err != nil {
		return "", err
	}
	m.setJoined(found)
	return found.ETag, nil
}

func (m *member) setInvited(invitation *tessera.Invitation) {
	if invitation.Link != nil {
		m.Token = secretValue(invitation.Link.Token)
	} else if invitation.ID != m.InvitationID.ValueString() {
		m.Token = types.StringNull()
	}
	m.Role, m.UserID, m.InvitationID = tessera.MemberRole(invitation.Role), types.StringNull(), types.StringValue(invitation.ID)
}

func (m *member) setJoined(found *tessera.Member) {
	m.Role, m.UserID, m.InvitationID, m.Token = found.Role, types.StringValue(found.User), types.StringNull(), types.StringNull()
}

func (m *member) create(ctx context.Context, op operation) error {
	return createIfAbsent(ctx, op, m.Email, m)
}

// update changes the role of a member. For anybody else it makes an invitation, which replaces an open one.
func (m *member) update(ctx context.Context, op operation, before member, etag string) error {
	if user := before.UserID.ValueString(); user != "" {
		updated, err := op.client.UpdateMember(ctx, m.OrganizationID, user, tessera.MemberPatch{Role: m.Role}, op.write(etag)...)
		if err == nil {
			m.setJoined(updated)
		}
		return err
	}
	invitation, err := op.client.CreateInvitation(ctx, m.OrganizationID, tessera.InvitationCreate{Email: m.Email, Role: m.Role}, op.write("")...)
	if err == nil {
		m.setInvited(invitation)
	}
	return err
}

// delete goes by what there is now, because the person may have joined since the plan.
func (m *member) delete(ctx context.Context, op operation) error {
	if _, err := m.read(ctx, op); err != nil {
		return err
	}
	if !m.InvitationID.IsNull() {
		err := op.client.DeleteInvitation(ctx, m.OrganizationID, m.InvitationID.ValueString(), op.write("")...)
		if !api.IsNotFound(err) {
			return err
		}
	}
	err := op.client.DeleteMember(ctx, m.OrganizationID, m.Email, op.write("")...)
	if errors.Is(err, tessera.ErrLastOwner) {
		return fmt.Errorf("%w. To destroy the organization too, take this member out of the state first", err)
	}
	return err
}
