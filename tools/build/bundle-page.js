// Bundles a web page into one HTML string with an inline script and style, and computes their hashes for the
// Content-Security-Policy. The result is a JavaScript module, so that the page is bundled with its server.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, relative } from 'node:path';
import { bundle, kit, root } from './kit.js';

/**
 * @param {string} name the package in packages/web
 * @param {readonly string[]} libraryStyles the stylesheets of the libraries that the page uses
 * @returns {import('./outputs.js').Output}
 */
export function pageOutput(name, libraryStyles) {
  const dir = `packages/web/${name}/src/page`;
  const read = (/** @type {string} */ path) => readFileSync(join(root, path), 'utf8');
  return {
    async build() {
      const main = `${dir}/main.ts${existsSync(join(root, dir, 'main.ts')) ? '' : 'x'}`;
      const { chunks, inputs } = await bundle({
        entry: { main },
        input: { platform: 'browser' },
        output: { format: 'iife', minify: true },
      });
      // Escape "</", so that the HTML parser cannot find a closing tag inside the script.
      const script = chunks[0].code.replaceAll('</', '<\\/');
      const { resolve } = createRequire(join(root, main));
      const ownStyles = kit.listFiles(join(root, dir)).filter((file) => file.endsWith('.css'));
      const styles = [
        ...libraryStyles.map((file) => relative(root, resolve(file))),
        ...[...new Set(['page.css', ...ownStyles])].map((file) => `${dir}/${file}`),
      ];
      const style = styles.map(read).join('\n');
      const html = read(`${dir}/page.html`)
        .replace('<!-- style -->', () => `<style>${style}</style>`)
        .replace('<!-- script -->', () => `<script>${script}</script>`);
      const page = {
        html,
        scriptSource: toCspHashSource(script),
        styleSource: toCspHashSource(style),
      };
      return {
        inputs: [...inputs, ...styles, `${dir}/`, `${dir}/page.html`],
        files: {
          [`packages/web/${name}/dist/built-page.js`]: `export const page = ${JSON.stringify(page)};\n`,
        },
      };
    },
  };
}

/** @param {string} text */
function toCspHashSource(text) {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
}
