import type { ReactNode } from "react";
import type { Labels } from "tessera-sdk";
import { visible } from "../../format/text";
import { Badge } from "../../ui/Badge";
import { None } from "../../ui/Facts";

/** They wrap in a panel, and stay on one line in a row. */
export function LabelBadges({ labels = {} }: { labels?: Labels }): ReactNode {
  const entries = Object.entries(labels);
  if (entries.length === 0) return <None />;
  return entries.map(([name, value]) => (
    <span key={name} className="mr-1 leading-6">
      <Badge>{visible(value ? `${name}=${value}` : name)}</Badge>
    </span>
  ));
}
