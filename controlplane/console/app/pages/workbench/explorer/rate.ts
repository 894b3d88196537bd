const WINDOW_MS_MIN = 5_000;

const twoDigits = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 2 });

/** Measures from one message to the first that comes five seconds later or more, so a slow device has a steady rate. */
export class RateMeter {
  #windowStart = 0;
  #windowCount = 0;
  #lastWindowMs = 0;
  #perSecond = 0;

  add(now: number): void {
    const elapsed = now - this.#windowStart;
    if (this.#windowCount > 0 && elapsed >= WINDOW_MS_MIN) {
      this.#perSecond = (this.#windowCount * 1000) / elapsed;
      this.#lastWindowMs = elapsed;
      this.#windowCount = 0;
    }
    if (this.#windowCount++ === 0) this.#windowStart = now;
  }

  /** There is no rate before the first window has ended, or once messages are overdue. */
  perSecond(now: number): number | undefined {
    return now - this.#windowStart < 2 * this.#lastWindowMs ? this.#perSecond : undefined;
  }
}

/** "12/s", "3/min" or "2/h". Jitter must not change the unit of a device that sends once a second. */
export function formatMessageRate(perSecond: number | undefined): string {
  if (perSecond === undefined) return "–";
  if (perSecond >= 0.9) return `${twoDigits.format(perSecond)}/s`;
  return perSecond * 60 >= 0.9 ? `${twoDigits.format(perSecond * 60)}/min` : `${twoDigits.format(perSecond * 3600)}/h`;
}
