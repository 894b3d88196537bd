import { ApiError } from "tessera-sdk";
import { fieldErrors, InvalidField } from "../../api/failure";
import { nearestName } from "../objectNames";

export const SLUG_RULE = "Use lowercase letters, digits and hyphens.";

/** Puts the refusal of a slug at the field `/slug`, and proposes a valid one for a name such as "My Plant". */
export async function withFreeSlug<T>(slug: string, request: Promise<T>): Promise<T> {
  try {
    return await request;
  } catch (error) {
    const proposal = nearestName(slug);
    if (proposal && proposal !== slug && fieldErrors(error).some(({ pointer }) => pointer === "/slug")) {
      throw new InvalidField("/slug", `This name is not valid. Try “${proposal}”.`);
    }
    if (!(error instanceof ApiError && error.code === "slug_taken")) throw error;
    throw new InvalidField("/slug", "This name is taken. Choose another one.");
  }
}
