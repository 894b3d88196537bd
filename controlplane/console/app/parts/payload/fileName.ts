/** A name for the file of a topic's payload. Its ending is fixed, so that no device chooses a program to open it. */
export function payloadFileName(topic: string): string {
  return `${
    topic
      .replace(/[^\p{L}\p{N}]+/gu, "-")
      .replace(/^-|-$/g, "")
      .slice(-100) || "payload"
  }.bin`;
}
