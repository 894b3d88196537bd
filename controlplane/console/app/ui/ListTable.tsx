import { ChevronLeft, ChevronRight, SearchX } from "lucide-react";
import type { ReactNode } from "react";
import type { Page } from "tessera-sdk";
import type { List } from "../api/list";
import type { Read } from "../api/read";
import { Button } from "./Button";
import { Empty } from "./Empty";
import { Failed, isUnusable, Outdated, Skeleton } from "./Loaded";
import { Table, type TableProps } from "./Table";

interface ListProps<T, P extends Page<T>> extends TableProps<T> {
  list: List<T, P>;
  /** Whether a filter is set. An empty list then says that nothing matches, instead of `empty`. */
  isFiltered?: boolean;
}

/** A table of a list of the API, with its pages, and with states for loading, empty, refused and failed. */
export function ListTable<T, P extends Page<T>>({ list, isFiltered = false, ...table }: ListProps<T, P>): ReactNode {
  const { read, back, next } = list;
  const advice = next ? "Partial results. Go to the next page to continue searching." : "Change or clear the filter.";
  const noMatch = (
    <Empty icon={SearchX} title={isFiltered ? "No results" : "This page is empty"}>
      {isFiltered || next ? advice : "Go back to the previous page."}
    </Empty>
  );
  return (
    <div className="flex flex-col gap-3">
      <ReadTable
        {...table}
        read={read}
        rows={(page) => page.data}
        empty={isFiltered || back || next ? noMatch : table.empty}
      />
      {(back || next) && (
        <nav aria-label={`Pages of ${table.label}`} className="flex justify-end gap-2">
          <Button isSmall icon={ChevronLeft} disabled={!back} onClick={back?.go}>
            {back?.isToFirst ? "First page" : "Previous"}
          </Button>
          <Button isSmall aria-disabled={!next} onClick={next}>
            Next <ChevronRight className="size-3.5" />
          </Button>
        </nav>
      )}
    </div>
  );
}

/** The same for rows that come in one response. */
export function ReadTable<T, D>(props: TableProps<T> & { read: Read<D>; rows: (data: D) => readonly T[] }): ReactNode {
  const { read, rows, ...table } = props;
  if (isUnusable(read) || read.data === undefined) {
    return (
      <Table {...table} rows={[]}>
        {read.isError ? <Failed error={read.error} onRetry={read.refetch} /> : <Skeleton className="m-4 h-40" />}
      </Table>
    );
  }
  return (
    <div aria-busy={read.isPlaceholderData} className="flex flex-col gap-3">
      <Outdated read={read} />
      <Table {...table} rows={rows(read.data)} />
    </div>
  );
}
