import { Link, type LinkProps } from "@tanstack/react-router";
import type { Key, ReactNode } from "react";

const SHOWN_FROM = { sm: "@max-lg:hidden", md: "@max-2xl:hidden", lg: "@max-4xl:hidden" };

export interface Column<T> {
  title: string;
  cell: (row: T) => ReactNode;
  /** A class such as `w-32`. The columns without one share the rest. */
  width?: string;
  isNumber?: boolean;
  /** The column is left out while the table is narrower than this. */
  from?: keyof typeof SHOWN_FROM;
  /** Its text wraps instead of being cut. */
  wraps?: boolean;
  /** It has buttons, and its title is only read aloud. */
  isActions?: boolean;
}

export interface TableProps<T> {
  /** Names the table for screen readers. */
  label: string;
  columns: readonly Column<T>[];
  rowKey: (row: T) => Key;
  /** Where a click on the row leads. The first cell becomes that link, so it must have no button. */
  rowLink?: (row: T) => LinkProps;
  /** Stands there if there are no rows. */
  empty?: ReactNode;
}

function cellClasses<T>(column: Column<T>): string {
  const alignment = column.isNumber || column.isActions ? "text-right" : "text-left";
  return `px-3 first:pl-4 last:pr-4 ${alignment} ${column.from ? SHOWN_FROM[column.from] : ""}`;
}

/** A table whose rows are all known. `children` replaces the rows, to show that they are loading. */
export function Table<T>(props: TableProps<T> & { rows: readonly T[]; children?: ReactNode }): ReactNode {
  const { label, columns, rows, rowKey, rowLink, empty, children } = props;
  return (
    <div className="@container overflow-hidden rounded-lg border bg-surface">
      <table aria-label={label} className="w-full table-fixed">
        <thead className="border-b bg-canvas text-muted text-xs">
          <tr>
            {columns.map((column) => (
              <th
                key={column.title}
                scope="col"
                className={`h-9 truncate font-medium ${cellClasses(column)} ${column.width ?? ""}`}
              >
                <span className={column.isActions ? "sr-only" : ""}>{column.title}</span>
              </th>
            ))}
          </tr>
        </thead>
        <tbody className="divide-y">
          {rows.map((row) => (
            <Row key={rowKey(row)} row={row} columns={columns} link={rowLink?.(row)} />
          ))}
        </tbody>
      </table>
      {children ?? (rows.length === 0 && empty)}
    </div>
  );
}

function Row<T>({ row, columns, link }: { row: T; columns: readonly Column<T>[]; link?: LinkProps }): ReactNode {
  return (
    <tr className={link ? "relative hover:bg-canvas" : ""}>
      {columns.map((column, index) => (
        <td
          key={column.title}
          className={`h-10 ${column.isActions ? "whitespace-nowrap py-1" : column.wraps ? "py-2 wrap-anywhere" : "truncate py-2"} ${cellClasses(column)}`}
        >
          {link && index === 0 ? (
            <Link
              {...link}
              className="font-medium outline-none after:absolute after:inset-0 after:rounded-md after:-outline-offset-2 after:outline-accent focus-visible:after:outline-2"
            >
              {column.cell(row)}
            </Link>
          ) : (
            column.cell(row)
          )}
        </td>
      ))}
    </tr>
  );
}
