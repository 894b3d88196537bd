import { Link, type LinkProps, useNavigate } from "@tanstack/react-router";
import type { ReactNode } from "react";
import type { LinkDescription, Me } from "tessera-sdk";
import { changeCaller } from "../../api/caller";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { Address, Entrance } from "./Entrance";
import { NewPasswordField, PasswordField } from "./fields";
import { TermsNotice } from "./TermsNotice";

/** Asks for what a link needs beside its token, and uses it. */
export function LinkForm({ token, link }: { token: string; link: LinkDescription }): ReactNode {
  const navigate = useNavigate();
  const [draft, bind] = useDraft({ name: "", password: "" });
  const { title, description, submit } = wordsOf(link);
  const body = { token, name: draft.name.trim() || undefined, password: draft.password || undefined };
  const enter = async ({ data: user }: { data: Me }): Promise<void> => {
    await changeCaller();
    await navigate({ ...destinationOf(link, user), replace: true });
  };
  const footer = link.needs === "current_password" && (
    <p>
      If you have no password,{" "}
      <Link to="/login" className="link">
        sign in
      </Link>{" "}
      first, and then open this link again.
    </p>
  );
  return (
    <Entrance {...{ title, description, footer }}>
      <Form send={(api) => api.useLink(body)} onDone={enter} submit={submit} isForBrowser changesNothing>
        {/* A password manager stores the password under this name. */}
        <input hidden readOnly autoComplete="username" value={link.email} />
        {!link.account_exists && (
          <TextField label="Your name" isOptional autoComplete="name" autoFocus {...bind("name")} />
        )}
        {link.needs === "new_password" && <NewPasswordField autoFocus={link.account_exists} {...bind("password")} />}
        {link.needs === "current_password" && <PasswordField autoFocus {...bind("password")} />}
      </Form>
      {!link.account_exists && <TermsNotice />}
    </Entrance>
  );
}

function wordsOf(link: LinkDescription): { title: string; description: ReactNode; submit: string } {
  const address = <Address email={link.email} />;
  switch (link.kind) {
    case "invitation":
      return {
        title: `Join ${link.organization_name ?? "the platform's team"}`,
        description: (
          <>
            {address} is invited with the role {link.role}.
          </>
        ),
        submit: "Accept the invitation",
      };
    case "password_reset":
      return {
        title: "Choose a new password",
        description: <>It is for {address}. You are signed out everywhere else.</>,
        submit: "Save and sign in",
      };
    case "sign_up":
      return {
        title: "Finish your account",
        description: <>Choose the password with which {address} signs in.</>,
        submit: "Create the account",
      };
    default:
      return { title: "Use your link", description: <>It is for {address}.</>, submit: "Continue" };
  }
}

/** The start page may lead a user who has several organizations into another than the one just joined. */
function destinationOf({ kind, organization_name }: LinkDescription, { memberships }: Me): LinkProps {
  if (kind !== "invitation") return { to: "/" };
  if (!organization_name) return { to: "/platform" };
  const joined = memberships.find(({ name }) => name === organization_name);
  if (!joined || memberships.length === 1) return { to: "/" };
  return { to: "/organizations/$organization", params: { organization: joined.slug } };
}
