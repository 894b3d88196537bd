-- A link can sign a user in without a password. `user_id` then says whom.
alter table links
    drop constraint links_purpose_check,
    add constraint links_purpose_check check (purpose in ('invitation', 'password_reset', 'sign_up', 'sign_in')),
    drop constraint links_check1,
    add constraint links_user_check check ((purpose in ('password_reset', 'sign_in')) = (user_id is not null));
