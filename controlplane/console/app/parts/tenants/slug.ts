import { ApiError } from "tessera-sdk";
import { InvalidField } from "../../api/failure";

export const SLUG_RULE = "Use lowercase letters, digits and hyphens.";

/** Moves the refusal of a slug that is taken to the field `/slug`. */
export async function withFreeSlug<T>(request: Promise<T>): Promise<T> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof ApiError && error.code === "slug_taken")) throw error;
    throw new InvalidField("/slug", "This name is taken. Choose another one.");
  }
}
