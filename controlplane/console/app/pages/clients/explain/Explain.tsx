import { useSearch } from "@tanstack/react-router";
import { Route } from "lucide-react";
import type { ReactNode } from "react";
import type { DeliveryExplanation, DeliveryQuestion } from "tessera-sdk";
import { cache } from "../../../api/cache";
import { useTenant } from "../../../api/context";
import { useRead } from "../../../api/read";
import { useChangeSearch } from "../../../api/search";
import { visible } from "../../../format/text";
import type { Binding } from "../../../ui/draft";
import { Empty } from "../../../ui/Empty";
import { Form } from "../../../ui/Form";
import { Checkbox, SelectField, TextField } from "../../../ui/fields";
import { Loaded, Skeleton } from "../../../ui/Loaded";
import { NodesMissing } from "../../../ui/NodesMissing";
import { Card } from "../../../ui/Page";
import { ClientIdField, QOS_CHOICES } from "../fields";
import { useAddressDraft } from "../useAddressDraft";
import { CheckList } from "./CheckList";
import { Drops } from "./Drops";
import { questionIn, searchOf } from "./question";
import { Verdict } from "./Verdict";

/** The question whether a client would get a message, and its answer. Without `clientId`, it asks for the client too. */
export function Explain({ clientId }: { clientId?: string }): ReactNode {
  const tenant = useTenant();
  const search = useSearch({ strict: false });
  const change = useChangeSearch();
  const question = questionIn({ ...search, client_id: clientId ?? search.client_id });
  const isAsked = question.client_id !== "" && question.topic !== "";
  const keyOf = (asked: DeliveryQuestion): unknown[] => ["explainDelivery", tenant.id, asked];
  const read = useRead(
    keyOf(question),
    async (api, signal) => (await api.explainDelivery(tenant.id, question, { signal })).data,
    { enabled: isAsked },
  );
  const show = (asked: DeliveryQuestion, explanation: DeliveryExplanation): void => {
    cache.setQueryData(keyOf(asked), explanation);
    change({ ...searchOf(asked), ...(clientId !== undefined && { client_id: undefined }) });
  };
  return (
    <div className="grid grid-cols-1 items-start gap-6 md:grid-cols-[16rem_minmax(0,1fr)] md:gap-8">
      <div className="md:sticky md:top-16 lg:top-6">
        <QuestionForm question={question} asksForClient={clientId === undefined} onAnswer={show} />
      </div>
      <div className="flex flex-col gap-6">
        <p role="status" className="sr-only">
          {read.data && visible(read.data.summary)}
        </p>
        {isAsked ? (
          <Loaded read={read} skeleton={<Skeleton className="h-96" />}>
            {(explanation) => (
              <>
                <NodesMissing count={explanation.nodes_missing} consequence="some checks may be incomplete" />
                <Verdict question={question} explanation={explanation} />
                <CheckList explanation={explanation} />
                <Drops question={question} drops={explanation.drops} />
              </>
            )}
          </Loaded>
        ) : (
          <Card>
            <Empty icon={Route} title="Troubleshoot a missing message">
              Enter a topic to check policies, limits, subscriptions and the queue. Nothing is published.
            </Empty>
          </Card>
        )}
      </div>
    </div>
  );
}

interface FormProps {
  question: DeliveryQuestion;
  asksForClient: boolean;
  onAnswer: (question: DeliveryQuestion, explanation: DeliveryExplanation) => void;
}

function QuestionForm({ question, asksForClient, onAnswer }: FormProps): ReactNode {
  const tenant = useTenant();
  const [draft, setDraft] = useAddressDraft(searchOf(question));
  const bind = (name: keyof DeliveryQuestion): Binding<string> => ({
    value: draft[name] ?? "",
    onChange: (value) => setDraft({ ...draft, [name]: value }),
    pointer: `/${name}`,
  });
  const asked = questionIn(draft);
  return (
    <Form
      submit="Explain"
      changesNothing
      send={async (api) => ({ asked, explanation: (await api.explainDelivery(tenant.id, asked)).data })}
      onDone={(answer) => onAnswer(answer.asked, answer.explanation)}
    >
      {asksForClient && <ClientIdField label="Subscriber client ID" {...bind("client_id")} />}
      <TextField label="Message topic" isMono {...bind("topic")} />
      <SelectField label="QoS" choices={QOS_CHOICES} {...bind("qos")} value={String(asked.qos)} />
      <TextField
        label="Publisher"
        hint="Enter the publisher's username to also check its policy."
        isOptional
        isMono
        {...bind("publisher")}
      />
      {(asked.publisher ?? asked.publisher_client_id) && (
        <TextField label="Publisher client ID" isOptional isMono {...bind("publisher_client_id")} />
      )}
      <Checkbox
        label="Retained message"
        value={asked.retain === true}
        onChange={(isRetained) => setDraft({ ...draft, retain: isRetained ? "" : undefined })}
      />
    </Form>
  );
}
