import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import tailwind from "@tailwindcss/vite";
import react from "@vitejs/plugin-react";
import { defineConfig, type Plugin } from "vite";

/** The installation that `npm run dev` uses. It accepts a user's writes only from its own origin. */
const api = process.env.TESSERA_API_URL ?? "http://127.0.0.1:7880";
const toApi = { target: api, headers: { origin: api } };

/** The libraries that every page needs. In a file of their own, they stay the same when the console changes. */
const LIBRARIES = /node_modules\/(react|react-dom|scheduler|lucide-react|use-sync|@tanstack\/(?!.*virtual))/;

/** Vite lists the licences of scripts only. These packages reach `dist` through the style sheet. */
function styleLicenses(): Plugin {
  const packages = ["@fontsource-variable/geist", "@fontsource/geist-mono", "tailwindcss"];
  const licenseOf = (name: string): string => `## ${name}\n\n${readFileSync(`node_modules/${name}/LICENSE`, "utf8")}`;
  return {
    name: "style-licenses",
    generateBundle(): void {
      this.emitFile({ type: "asset", fileName: "style-licenses.txt", source: packages.map(licenseOf).join("\n") });
    },
  };
}

export default defineConfig(({ command }) => ({
  // The server puts the built files under a path with their digest, so they refer to each other relatively.
  base: command === "build" ? "./" : "/console/",
  plugins: [react(), tailwind(), styleLicenses()],
  resolve: {
    alias: { "tessera-sdk": fileURLToPath(new URL("../../tenant-sdk/typescript/src/index.ts", import.meta.url)) },
    dedupe: ["standardwebhooks"],
  },
  server: { proxy: { "/v1": toApi, "/openapi.json": toApi }, fs: { allow: [".", "../../tenant-sdk/typescript"] } },
  build: {
    // The Content Security Policy allows no fonts in `data:` addresses.
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    license: { fileName: "licenses.txt" },
    reportCompressedSize: false,
    rolldownOptions: {
      // The files are committed. With hashes in their names, each change would replace all of them.
      output: {
        entryFileNames: "console.js",
        chunkFileNames: "[name].js",
        assetFileNames: "[name][extname]",
        codeSplitting: {
          groups: [
            { name: "libraries", test: LIBRARIES },
            { name: "sdk", test: /tenant-sdk\/typescript\/src\/(?!webhooks)/ },
            { name: "common", test: /console\/app\/(api|format|ui)\// },
          ],
        },
      },
    },
  },
}));
