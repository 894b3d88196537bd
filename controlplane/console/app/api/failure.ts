import { ApiError, type FieldError, TransportError, UnexpectedResponseError } from "tessera-sdk";
import { sentence } from "../format/text";
import { describeRequirement } from "./permissions";

/** A form throws this from `send` for a value that it cannot put into a request, such as broken JSON. */
export class InvalidField extends Error {
  readonly pointer: string;

  constructor(pointer: string, detail: string) {
    super(detail);
    this.pointer = pointer;
  }
}

/** An error in words for the user. */
export interface Failure {
  /** A request that was `refused` or whose resource is `missing` would end in the same way again. */
  kind: "refused" | "missing" | "failed";
  title: string;
  detail: string;
  /** What to do next. */
  advice?: string;
  requestId?: string;
}

export function describeFailure(error: unknown): Failure {
  if (error instanceof ApiError) return describeProblem(error);
  if (error instanceof TransportError || error instanceof UnexpectedResponseError) {
    return {
      kind: "failed",
      title: "The API cannot be reached",
      detail: "Devices are not affected and stay connected.",
      advice: "Check your network, and try again.",
    };
  }
  const detail = sentence(error instanceof Error ? error.message : String(error));
  return { kind: "failed", title: "Something went wrong", detail };
}

function describeProblem({ status, problem }: ApiError): Failure {
  const detail = sentence(problem.detail);
  if (problem.missing_scope) {
    return {
      kind: "refused",
      title: "Permission required",
      detail: describeRequirement(problem.missing_scope),
      advice: "Ask an owner or administrator for access.",
    };
  }
  if (problem.code === "cross_origin") {
    const advice = "Open the console at the public URL of this installation, or use an API key.";
    return { kind: "refused", title: "Wrong console URL", detail, advice };
  }
  if (problem.code === "nodes_unavailable") {
    return {
      kind: "failed",
      title: "The broker is not responding",
      detail: "Devices may be unable to connect or send messages.",
      advice: "Try again in a moment.",
      requestId: problem.request_id,
    };
  }
  if (problem.code === "list_not_ready") {
    return { kind: "failed", title: "The list is being prepared", detail: "It will appear in a few seconds." };
  }
  if (status === 404) return { kind: "missing", title: "Not found", detail };
  if (status === 412) {
    const advice = "Reload the page to see the latest version, then try again.";
    return { kind: "refused", title: "Someone else changed this", detail: "Nothing was saved.", advice };
  }
  if (status < 500 && status !== 429) return { kind: "refused", title: "Request refused", detail };
  const title = status === 429 ? "Too many requests" : "Server error";
  return { kind: "failed", title, detail, advice: "Try again in a moment.", requestId: problem.request_id };
}

export function isUnauthenticated(error: unknown): boolean {
  return error instanceof ApiError && error.status === 401;
}

/** Whether a request needs a session that has signed in in another way. */
export function isRequirementUnmet(error: unknown): boolean {
  return error instanceof ApiError && error.code === "sign_in_requirement_unmet";
}

/** What is wrong with single members of a request. */
export function fieldErrors(error: unknown): readonly Omit<FieldError, "code">[] {
  if (error instanceof InvalidField) return [{ pointer: error.pointer, detail: error.message }];
  return error instanceof ApiError ? error.errors : [];
}

/** Gives `null` for a resource that does not exist, where that is no failure. */
export async function unlessMissing<T>(request: Promise<T>): Promise<T | null> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return null;
    throw error;
  }
}
