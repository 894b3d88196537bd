import { fileURLToPath } from "node:url";
import tailwind from "@tailwindcss/vite";
import react from "@vitejs/plugin-react";
import { defineConfig } from "vite";

/** The installation that `npm run dev` uses. It accepts a user's writes only from its own origin. */
const api = process.env.TESSERA_API_URL ?? "http://127.0.0.1:7880";
const toApi = { target: api, headers: { origin: api } };

/** The libraries that every page needs. In a file of their own, they stay the same when the console changes. */
const LIBRARIES = /node_modules\/(react|react-dom|scheduler|lucide-react|use-sync|@tanstack\/(?!.*virtual))/;

export default defineConfig(({ command }) => ({
  // The server puts the built files under a path with their digest, so they refer to each other relatively.
  base: command === "build" ? "./" : "/console/",
  plugins: [react(), tailwind()],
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
