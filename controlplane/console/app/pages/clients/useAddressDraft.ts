import { useState } from "react";

/** What a form holds whose values go into the address. It follows the address, for example after the back button. */
export function useAddressDraft<D>(inAddress: D): [D, (draft: D) => void] {
  const address = JSON.stringify(inAddress);
  const [state, setState] = useState({ address, draft: inAddress });
  if (state.address !== address) setState({ address, draft: inAddress });
  return [state.draft, (draft) => setState({ address, draft })];
}
