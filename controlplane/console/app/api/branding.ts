import { useQuery } from "@tanstack/react-query";
import type { Branding } from "tessera-sdk";
import { currentClient } from "./client";

export const BRANDING_KEY = ["branding"] as const;

/** Every page shows the branding, and it rarely changes. */
const FRESH_MS = 300_000;

/** The product's name and links. No page waits for them, or fails without them. */
export function useBranding(): Branding | undefined {
  return useQuery({
    queryKey: BRANDING_KEY,
    queryFn: async () => (await currentClient().getBranding()).data,
    staleTime: FRESH_MS,
  }).data;
}
