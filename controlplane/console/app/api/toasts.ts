import { Store } from "./store";

const TOASTS_MAX = 3;
const SHOWN_MS = 6_000;

export interface Toast {
  id: number;
  tone: "good" | "warn" | "bad";
  text: string;
}

export const toasts = new Store<readonly Toast[]>([]);
let lastId = 0;

/** Reports the outcome of an action. Only a success goes away by itself. */
export function showToast(tone: Toast["tone"], text: string): void {
  const id = ++lastId;
  toasts.set([...toasts.get(), { id, tone, text }].slice(-TOASTS_MAX));
  if (tone === "good") setTimeout(() => dismissToast(id), SHOWN_MS);
}

export function dismissToast(id: number): void {
  toasts.set(toasts.get().filter((toast) => toast.id !== id));
}
