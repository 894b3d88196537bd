import type { TraceRecord } from "tessera-sdk";

export const RECORDS_MAX = 500;

export interface TraceRow extends TraceRecord {
  /** Differs from that of every other record, also of another trace. */
  key: string;
}

export interface TraceLog {
  /** The last records, the newest first. */
  rows: readonly TraceRow[];
  /** How many records have come. */
  count: number;
}

export const EMPTY_LOG: TraceLog = { rows: [], count: 0 };

export function withRecords({ rows, count }: TraceLog, records: readonly TraceRecord[]): TraceLog {
  const added = records
    .filter(({ kind }) => kind !== "started")
    .map((record, index) => ({ ...record, key: `${Date.parse(record.at)}-${count + index}` }));
  return { rows: [...added.toReversed(), ...rows].slice(0, RECORDS_MAX), count: count + added.length };
}

/** Whether a record tells of something that was refused, lost or ended. */
export function isProblem({ kind, reason }: TraceRecord): boolean {
  if (kind !== "received" && kind !== "sent") return true;
  return Boolean(reason);
}

/** The records as the API has sent them, one on each line. */
export function jsonLinesOf(rows: readonly TraceRow[]): string {
  return rows
    .toReversed()
    .map(({ key: _, ...record }) => `${JSON.stringify(record)}\n`)
    .join("");
}
