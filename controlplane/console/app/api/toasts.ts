import { Store } from "./store";

const TOASTS_MAX = 3;
const SHOWN_MS = 6_000;
const NEW_MS = 500;

export interface Toast {
  id: number;
  tone: "good" | "warn" | "bad";
  text: string;
  shownAt: number;
}

export const toasts = new Store<readonly Toast[]>([]);
let lastId = 0;

/** Reports the outcome of an action. Only a success goes away by itself. */
export function showToast(tone: Toast["tone"], text: string): void {
  const id = ++lastId;
  toasts.set([...toasts.get(), { id, tone, text, shownAt: Date.now() }].slice(-TOASTS_MAX));
  if (tone === "good") setTimeout(() => dismissToast(id), SHOWN_MS);
}

export function dismissToast(id: number): void {
  toasts.set(toasts.get().filter((toast) => toast.id !== id));
}

/** A warning stays behind with its page. One that is new may tell of the write that leads on, and gets time to be read. */
export function dismissOldToasts(): void {
  for (const { id, shownAt } of toasts.get())
    setTimeout(() => dismissToast(id), Date.now() - shownAt < NEW_MS ? SHOWN_MS : 0);
}
