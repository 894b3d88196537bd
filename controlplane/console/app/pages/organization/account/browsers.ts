import { visible } from "../../../format/text";

type Marks = readonly (readonly [mark: string, name: string])[];

/** Browsers and systems also name those from which they descend, so the descendants come first. */
const BROWSERS: Marks = [
  ["Edg", "Edge"],
  ["OPR/", "Opera"],
  ["Firefox/", "Firefox"],
  ["FxiOS/", "Firefox"],
  ["Chrome/", "Chrome"],
  ["CriOS/", "Chrome"],
  ["Safari/", "Safari"],
];

const SYSTEMS: Marks = [
  ["Android", "Android"],
  ["iPhone", "iOS"],
  ["iPad", "iPadOS"],
  ["CrOS", "ChromeOS"],
  ["Windows", "Windows"],
  ["Mac OS", "macOS"],
  ["Linux", "Linux"],
];

/** "Firefox on Linux". Another program is shown as it has named itself. */
export function titleOfAgent(userAgent: string): string {
  const find = (marks: Marks): string | undefined => marks.find(([mark]) => userAgent.includes(mark))?.[1];
  const [browser, system] = [find(BROWSERS), find(SYSTEMS)];
  if (!browser) return visible(userAgent) || "Unknown application";
  return system ? `${browser} on ${system}` : browser;
}
