import { type ReactNode, useState } from "react";
import type { Labels, Policy, PolicyAction, PolicyDecision, Tessera } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { sentence } from "../../format/text";
import { OWN_STATEMENTS_POINTER } from "../../parts/policy/choice";
import { exampleTopic } from "../../parts/policy/example";
import { StatementErrors } from "../../parts/policy/StatementErrors";
import { StatementList } from "../../parts/policy/StatementList";
import {
  ACTION_TITLES,
  ACTIONS,
  type StatementsDraft,
  statementsOf,
  statementsSoFar,
} from "../../parts/policy/statements";
import { exampleValue, type Variable, variablesOf } from "../../parts/policy/variables";
import { type Bind, useDraft } from "../../ui/draft";
import { Fact, Facts, None } from "../../ui/Facts";
import { Form } from "../../ui/Form";
import { SelectField, TextField } from "../../ui/fields";
import { Mono } from "../../ui/Mono";
import { Notice } from "../../ui/Notice";
import { Section } from "../../ui/Page";
import { Prose } from "../../ui/Prose";

const EXAMPLE_USERNAME = "sensor-1";

interface Question {
  username: string;
  client_id: string;
  action: PolicyAction;
  topic: string;
  /** What the user has entered for labels and claims, by their levels. */
  values: Readonly<Record<string, string>>;
}

interface Props {
  /** The user name of the credential whose policy decides. */
  credential?: string;
  /** The labels of that credential. */
  labels?: Labels;
  /** The saved policy, or the one that an editor has started from. */
  policy: Policy | null | undefined;
  /** The statements in an editor, which decide in place of `policy`. */
  edited?: StatementsDraft;
}

/** Asks whether a device may do something, and shows the statement that decides. */
export function PolicyTest({ credential, labels, policy, edited }: Props): ReactNode {
  const tenant = useTenant();
  const username = credential ?? EXAMPLE_USERNAME;
  const [question, bind] = useDraft<Question>({
    username,
    client_id: "",
    action: "publish",
    topic: exampleTopic(policy, "publish", username, labels) ?? "",
    values: {},
  });
  // A credential brings its own labels, and has no claims.
  const variables = credential === undefined ? variablesOf(edited ? statementsSoFar(edited) : policy?.statements) : [];
  // A decision is shown only beside the question and the statements that it is about.
  const asked = JSON.stringify([question, edited ?? policy, labels]);
  const [answer, setAnswer] = useState<{ asked: string; decision: PolicyDecision }>();
  const send = async (api: Tessera): Promise<typeof answer> => {
    const judged = edited ? { statements: statementsOf(edited, OWN_STATEMENTS_POINTER) } : policy;
    const { data } = await api.testPolicy(tenant.id, {
      ...(credential === undefined ? { username: question.username, policy: judged } : { credential }),
      labels: valuesFrom("label", variables, question),
      claims: valuesFrom("claim", variables, question),
      client_id: question.client_id || undefined,
      action: question.action,
      topic: question.action === "connect" ? undefined : question.topic,
    });
    return { asked, decision: data };
  };
  const description = edited
    ? "Check whether an action is allowed. The test includes your unsaved changes."
    : "Check whether an action is allowed, and by which statement.";
  return (
    <Section title="Test" description={description}>
      <Form submit="Test" variant="secondary" changesNothing send={send} onDone={setAnswer}>
        <QuestionFields {...{ question, bind, variables }} asksForUsername={credential === undefined} />
        <StatementErrors pointer={OWN_STATEMENTS_POINTER} />
      </Form>
      <div aria-live="polite" className="empty:-mt-3">
        {answer?.asked === asked && <Decision decision={answer.decision} />}
      </div>
    </Section>
  );
}

function enteredValue(variable: Variable, { values }: Question): string {
  return values[variable.level] ?? exampleValue(variable);
}

function valuesFrom(source: Variable["source"], variables: readonly Variable[], question: Question): Labels {
  const own = variables.filter((variable) => variable.source === source);
  return Object.fromEntries(own.map((variable) => [variable.name, enteredValue(variable, question)]));
}

interface FieldsProps {
  question: Question;
  bind: Bind<Question>;
  variables: readonly Variable[];
  asksForUsername: boolean;
}

function QuestionFields({ question, bind, variables, asksForUsername }: FieldsProps): ReactNode {
  const { action, username } = question;
  return (
    <div className="grid grid-cols-2 gap-3">
      {asksForUsername && <TextField label="Username" isMono {...bind("username")} />}
      <TextField label="Client ID" required={false} isMono placeholder={username} {...bind("client_id")} />
      {variables.map((variable) => (
        <TextField
          key={variable.level}
          label={variable.level}
          required={false}
          isMono
          placeholder="No value"
          pointer={`/${variable.source}s/${variable.name}`}
          value={enteredValue(variable, question)}
          onChange={(value) => bind("values").onChange({ ...question.values, [variable.level]: value })}
        />
      ))}
      <div className={asksForUsername ? "col-span-2" : ""}>
        <SelectField
          label="Action"
          choices={ACTIONS.map((value) => ({ value, label: ACTION_TITLES[value] }))}
          {...bind("action")}
        />
      </div>
      {action !== "connect" && (
        <div className="col-span-2">
          <TextField label={action.startsWith("subscribe") ? "Topic filter" : "Topic"} isMono {...bind("topic")} />
        </div>
      )}
    </div>
  );
}

function Decision({ decision }: { decision: PolicyDecision }): ReactNode {
  const { allowed, reason, statement, nearest, variables = [] } = decision;
  const shown = statement ?? nearest;
  return (
    <div className="flex flex-col gap-2">
      <Notice tone={allowed ? "good" : "warn"} title={allowed ? "Allowed" : "Denied"}>
        <Prose text={sentence(reason)} /> {nearest && "This is the closest match."}
      </Notice>
      {shown && <StatementList statements={[shown]} />}
      {variables.length > 0 && (
        <Facts>
          {variables.map(({ name, value }) => (
            <Fact key={name} name={name}>
              {value ? <Mono text={value} wraps /> : <None>No valid value</None>}
            </Fact>
          ))}
        </Facts>
      )}
    </div>
  );
}
