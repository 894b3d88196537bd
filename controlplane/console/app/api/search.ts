import { type LinkProps, useNavigate, useSearch } from "@tanstack/react-router";
import { useCallback } from "react";

/** The query of a page's address. It has the view's filters and its open panel. */
export type Search = Record<string, string | undefined>;

/** Values stay text. The router's own parser would turn the client identifier `007` into a number. */
export function parseSearch(query: string): Search {
  return Object.fromEntries(new URLSearchParams(query));
}

export function stringifySearch(search: Search): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(search)) if (value !== undefined) query.set(name, value);
  return query.size > 0 ? `?${query}` : "";
}

/** A link to this page with some parameters changed, such as one that opens a panel. `undefined` removes one. */
export function searchLink(changes: Search): LinkProps {
  return { to: ".", search: (search: Search) => ({ ...search, ...changes }), resetScroll: false };
}

/** Returns a function that goes to `searchLink(changes)`. */
export function useChangeSearch(): (changes: Search, options?: { replace: boolean }) => void {
  const navigate = useNavigate();
  return useCallback((changes, options) => void navigate({ ...searchLink(changes), ...options }), [navigate]);
}

/** A parameter that opens a panel or chooses a tab. The browser's back button undoes a change. */
export function useSearchParam(name: string): [string | undefined, (value: string | undefined) => void] {
  const value = useSearch({ strict: false, select: (search: Search) => search[name] });
  const change = useChangeSearch();
  return [value, useCallback((next) => change({ [name]: next }), [change, name])];
}

/** A parameter that filters the page's list, and is empty if unset. A change leads to the list's first page. */
export function useFilter(name: string): [string, (value: string) => void] {
  const [value = ""] = useSearchParam(name);
  const change = useChangeSearch();
  const set = useCallback(
    (next: string) => change({ [name]: next || undefined, cursor: undefined }, { replace: true }),
    [change, name],
  );
  return [value, set];
}
