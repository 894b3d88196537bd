// The last step of the build. In Node.js, `import` leads to the CommonJS build too. With two copies of the classes,
// `instanceof ApiError` would fail in a program that uses both `import` and `require`.

import { writeFileSync } from "node:fs";

writeFileSync("dist/commonjs/package.json", '{ "type": "commonjs" }\n');
for (const file of ["dist/node.js", "dist/node.d.ts"]) writeFileSync(file, 'export * from "./commonjs/index.js";\n');
