import type { TreeRowState } from "../../../parts/tree/treeKeys";
import { messageMatcher } from "../log";
import type { TopicNode } from "./tree";

export interface Row extends TreeRowState {
  node: TopicNode;
  /** Its place among the rows with the same parent, from 1. */
  position: number;
  siblings: number;
}

/** Which branches are open. */
export interface Expansion {
  /** So many levels are open, unless `chosen` says otherwise. */
  levels: number;
  chosen: ReadonlyMap<string, boolean>;
}

export const COLLAPSED: Expansion = { levels: 0, chosen: new Map() };
export const TWO_LEVELS: Expansion = { levels: 2, chosen: new Map() };
export const EXPANDED: Expansion = { levels: Number.POSITIVE_INFINITY, chosen: new Map() };

export function withOpen({ levels, chosen }: Expansion, topics: readonly string[], isOpen: boolean): Expansion {
  return { levels, chosen: new Map([...chosen, ...topics.map((topic) => [topic, isOpen] as const)]) };
}

type Matcher = (node: TopicNode) => boolean;

/** Searches topics and last values. It runs at each refresh, so it reads a message only once. */
export function nodeMatcher(text: string): Matcher | undefined {
  if (text === "") return undefined;
  const matches = messageMatcher(text);
  const results = new WeakMap<TopicNode, { number: number; isFound: boolean }>();
  return (node) => {
    const { last } = node.history;
    if (!last) return false;
    const known = results.get(node);
    if (known?.number === last.number) return known.isFound;
    const isFound = matches(last);
    results.set(node, { number: last.number, isFound });
    return isFound;
  };
}

/** The open part of a tree from top to bottom. With a matcher, only what it finds and the branches that lead there. */
export function rowsOf(root: TopicNode, { levels, chosen }: Expansion, matcher?: Matcher): Row[] {
  const found = matcher && branchesTo(root, matcher);
  const childrenOf = ({ children }: TopicNode): TopicNode[] =>
    found ? children.filter((child) => found.has(child)) : children;
  const rows: Row[] = [];
  const list = (nodes: readonly TopicNode[], depth: number): void => {
    let position = 0;
    for (const node of nodes) {
      const children = childrenOf(node);
      const isOpen = children.length > 0 ? (chosen.get(node.topic) ?? depth < levels) : undefined;
      rows.push({ node, depth, text: node.name, isOpen, position: ++position, siblings: nodes.length });
      if (isOpen) list(children, depth + 1);
    }
  };
  list(childrenOf(root), 0);
  return rows;
}

function branchesTo(root: TopicNode, matcher: Matcher): Set<TopicNode> {
  const found = new Set<TopicNode>();
  const visit = (node: TopicNode): void => {
    const before = found.size;
    node.children.forEach(visit);
    if (found.size > before || matcher(node)) found.add(node);
  };
  visit(root);
  return found;
}
