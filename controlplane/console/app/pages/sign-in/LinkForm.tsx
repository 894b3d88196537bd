import { Link, type LinkProps, useNavigate } from "@tanstack/react-router";
import { type ReactNode, useState } from "react";
import type { LinkDescription, Me } from "tessera-sdk";
import { changeCaller } from "../../api/caller";
import { useDraft } from "../../ui/draft";
import { Form } from "../../ui/Form";
import { TextField } from "../../ui/fields";
import { CodeStep, unlessCodeNeeded } from "./CodeStep";
import { Address, Entrance } from "./Entrance";
import { NewPasswordField, PasswordField } from "./fields";
import { TermsNotice } from "./TermsNotice";

/** Asks for what a link needs beside its token, and uses it. */
export function LinkForm({ token, link }: { token: string; link: LinkDescription }): ReactNode {
  const navigate = useNavigate();
  const [draft, bind] = useDraft({ name: "", password: "" });
  // A link that only signs in is tried at once, and comes here if it lacks a code.
  const [needsCode, setNeedsCode] = useState(link.kind === "sign_in");
  const { title, description, submit } = wordsOf(link);
  const body = { token, name: draft.name.trim() || undefined, password: draft.password || undefined };
  const enter = async ({ data: user }: { data: Me }): Promise<void> => {
    await changeCaller();
    await navigate({ ...destinationOf(link, user), replace: true });
  };
  if (needsCode) {
    return (
      <CodeStep
        send={(api, proof) => api.useLink({ ...body, ...proof })}
        onDone={enter}
        onBack={() => setNeedsCode(false)}
      />
    );
  }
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
      <Form
        send={(api) => unlessCodeNeeded(api.useLink(body))}
        onDone={(result) => (result ? enter(result) : setNeedsCode(true))}
        submit={submit}
        isForBrowser
        changesNothing
      >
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
        submit: "Accept invitation",
      };
    case "password_reset":
      return {
        title: "Choose a new password",
        description: <>Set a new password for {address}. Your other sessions will be signed out.</>,
        submit: "Save and sign in",
      };
    case "email_change":
      return {
        title: "Confirm your new email",
        description: <>From now on, you sign in with {address}.</>,
        submit: "Confirm email",
      };
    case "sign_up":
      if (link.account_exists) {
        return {
          title: "Create your organization",
          description: <>{address} already has an account. Choose a new password for it to continue.</>,
          submit: "Create organization",
        };
      }
      return {
        title: "Set up your account",
        description: <>Choose a password for {address}.</>,
        submit: "Create account",
      };
    default:
      return { title: "Use your link", description: <>This link is for {address}.</>, submit: "Continue" };
  }
}

/** The start page may lead a user who has several organizations into another than the one just joined. */
function destinationOf({ kind, organization_name }: LinkDescription, { memberships }: Me): LinkProps {
  if (kind === "email_change") return { to: "/account" };
  if (kind !== "invitation") return { to: "/" };
  if (!organization_name) return { to: "/platform" };
  const joined = memberships.find(({ name }) => name === organization_name);
  if (!joined || memberships.length === 1) return { to: "/" };
  return { to: "/organizations/$organization", params: { organization: joined.slug } };
}
