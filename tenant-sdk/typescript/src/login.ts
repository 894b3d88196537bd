import { InvalidArgumentError } from "./errors.js";
import type { CredentialWithSecret, Token } from "./generated/models.js";

/**
 * How a device or a backend logs in to the nodes: with what `createCredential` or `createToken` has returned, or with
 * its MQTT user name, such as `acme.pump-1`, and its secret or password.
 */
export type Login =
  | Pick<CredentialWithSecret, "mqtt_username" | "secret">
  | Pick<Token, "mqtt_username" | "token">
  | { username: string; password: string };

export function usernameAndPassword(login: Login): { username: string; password: string } {
  const username = "mqtt_username" in login ? login.mqtt_username : login.username;
  const password = "token" in login ? login.token : "password" in login ? login.password : login.secret;
  if (!username || !password) {
    throw new InvalidArgumentError(
      "a login needs a user name and a secret; a credential has its secret only when it is created or rotated",
    );
  }
  return { username, password };
}
