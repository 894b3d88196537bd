import { Link, type LinkProps } from "@tanstack/react-router";
import { ChevronRight } from "lucide-react";
import type { ReactNode } from "react";
import { useTenant } from "../../api/context";
import { Card } from "../../ui/Page";

interface Props {
  title: string;
  /** The page of the tenant that has the whole. */
  more?: { title: string; to: Extract<LinkProps["to"], `/tenants/$tenant/${string}`> };
  children: ReactNode;
}

export function SummaryCard({ title, more, children }: Props): ReactNode {
  const { slug } = useTenant();
  return (
    <Card className="flex flex-col gap-3">
      <div className="flex items-center justify-between gap-4">
        <h2 className="font-medium">{title}</h2>
        {more && (
          <Link
            to={more.to}
            params={{ tenant: slug }}
            className="-my-0.5 -mr-1 flex h-6 items-center gap-0.5 text-muted text-xs hover:text-ink"
          >
            {more.title}
            <ChevronRight className="size-3.5" />
          </Link>
        )}
      </div>
      {children}
    </Card>
  );
}
