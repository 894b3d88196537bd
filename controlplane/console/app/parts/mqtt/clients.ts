/** Whether a node has opened this connection itself, to publish for HTTP requests. No device may have such a name. */
export function isInnerConnection(clientId: string): boolean {
  return clientId.startsWith("$http-");
}
