import type { DeliveryQuestion } from "tessera-sdk";
import type { Search } from "../../../api/search";

/** The question that an address asks. A client or a topic that it does not name is empty. */
export function questionIn(search: Search): DeliveryQuestion {
  return {
    client_id: search.client_id ?? "",
    topic: search.topic ?? "",
    qos: search.qos === "0" || search.qos === "2" ? Number(search.qos) : 1,
    retain: search.retain !== undefined,
    publisher: search.publisher || undefined,
    publisher_client_id: search.publisher_client_id || undefined,
  };
}

export function searchOf(question: DeliveryQuestion): Search {
  return {
    client_id: question.client_id,
    topic: question.topic,
    qos: question.qos === 1 ? undefined : String(question.qos),
    retain: question.retain ? "" : undefined,
    publisher: question.publisher ?? undefined,
    publisher_client_id: question.publisher_client_id ?? undefined,
  };
}
