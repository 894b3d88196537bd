// `check` checks the types of this, and runs it beside the installed package.

import type * as sdk from "tessera-sdk";

const assert: typeof import("node:assert/strict") = require("node:assert/strict");
const { ApiError, Tessera }: typeof sdk = require("tessera-sdk");

// Node.js can also require an ES module, but Jest 30 cannot without `--experimental-vm-modules`.
assert.notEqual(require("tessera-sdk")[Symbol.toStringTag], "Module");

import("tessera-sdk").then((imported) => {
  const client: sdk.Tessera = new imported.Tessera({ url: "http://127.0.0.1" });
  assert.ok(client instanceof Tessera);
  assert.equal(imported.ApiError, ApiError);
});
