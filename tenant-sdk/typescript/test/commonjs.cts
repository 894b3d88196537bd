// `check` compiles and runs this beside the installed package.

import assert from "node:assert/strict";
import { ApiError, Tessera } from "tessera-sdk";

// A recent Node.js can also require an ES module, which Jest cannot.
assert.notEqual(require("tessera-sdk")[Symbol.toStringTag], "Module");

import("tessera-sdk").then((imported) => {
  const client: Tessera = new imported.Tessera({ url: "http://127.0.0.1" });
  assert.ok(client instanceof Tessera);
  assert.equal(imported.ApiError, ApiError);
});
