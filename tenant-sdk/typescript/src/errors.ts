import type { FieldError, Problem } from "./generated/models.js";

/** The base of all errors of this package. */
export class TesseraError extends Error {
  override name = "TesseraError";
}

/** The server has refused a request, and says why. */
export class ApiError extends TesseraError {
  override name = "ApiError";
  readonly status: number;
  /** The fixed code of the refusal, such as `not_found`. Later servers may send further codes. */
  readonly code: string;
  /** Finds the request in the server's log. */
  readonly requestId: string;
  /** With status 422: what is wrong with each member of the body. */
  readonly errors: readonly FieldError[];
  /** With status 412: the `ETag` that the resource has now. */
  readonly currentEtag: string | undefined;
  /** How long the server asks you to wait before the next attempt. */
  readonly retryAfterSeconds: number | undefined;
  /** The whole problem document. */
  readonly problem: Problem;

  constructor(problem: Problem, retryAfterSeconds?: number) {
    const errors = problem.errors ?? [];
    // `detail` often tells the first errors itself.
    const further = errors.filter((error) => !problem.detail.includes(error.detail));
    const details = [problem.detail, ...further.map((error) => `${error.pointer} ${error.detail}`)];
    super(`${problem.code}: ${details.join("; ")} (request ${problem.request_id})`);
    this.status = problem.status;
    this.code = problem.code;
    this.requestId = problem.request_id;
    this.errors = errors;
    this.currentEtag = problem.current_etag ?? undefined;
    this.retryAfterSeconds = retryAfterSeconds;
    this.problem = problem;
  }
}

/** No whole response has come in time. */
export class TransportError extends TesseraError {
  override name = "TransportError";
  /** Whether it is certain that no connection was made, so that nothing was done. A browser never tells. */
  readonly neverSent: boolean;

  constructor(url: string, reason: string, options: { cause?: unknown; neverSent?: boolean } = {}) {
    super(`no response from ${url}: ${reason}`, options);
    this.neverSent = options.neverSent ?? false;
  }
}

/** The response is not one of Tessera. It may come from a proxy or from another service. */
export class UnexpectedResponseError extends TesseraError {
  override name = "UnexpectedResponseError";
  readonly status: number;

  constructor(url: string, status: number, reason: string) {
    super(`unexpected response from ${url} with status ${status}: ${reason}`);
    this.status = status;
  }
}

/** An argument or an option cannot be used. Nothing was sent. */
export class InvalidArgumentError extends TesseraError {
  override name = "InvalidArgumentError";
}

/** A request to your webhook is not signed with its secret, or was not signed within five minutes of now. */
export class InvalidSignatureError extends TesseraError {
  override name = "InvalidSignatureError";
}
