import { useEffect, useState } from "react";
import { TYPING_PAUSE_MS } from "./SearchBox";

/** A text that is being typed, as it was when typing last paused. */
export function useSettled(text: string): string {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), TYPING_PAUSE_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}
