// Bundles each web page into one HTML string with an inline script and style, and computes their
// hashes for the Content-Security-Policy. The result is written as a JavaScript module, so that the
// page is bundled with its server. Part of `npm run build`.
//
//   node tools/build/bundle-page.js [PACKAGE...]
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { rolldown } from 'rolldown';

const webPackagesDir = join(import.meta.dirname, '../../packages/web');

/**
 * The packages that have a web page, each with the stylesheets of the libraries that its page uses.
 *
 * @type {Record<string, readonly string[]>}
 */
const libraryStylesByPackage = { validator: [], dashboard: ['uplot/dist/uPlot.min.css'] };

const requestedNames = process.argv.slice(2);
for (const name of requestedNames.length > 0 ? requestedNames : Object.keys(libraryStylesByPackage))
  await bundlePage(name, libraryStylesByPackage[name] ?? []);

/** @param {string} name @param {readonly string[]} styles */
async function bundlePage(name, styles) {
  const packageDir = join(webPackagesDir, name);
  /** @param {string} file */
  const readSource = (file) => readFileSync(join(packageDir, 'src/page', file), 'utf8');
  const { resolve } = createRequire(join(packageDir, 'package.json'));

  const bundle = await rolldown({
    input: join(packageDir, 'dist/page/main.js'),
    platform: 'browser',
  });
  const { output } = await bundle.generate({ format: 'iife', minify: true });
  await bundle.close();

  // Escape "</", so that the HTML parser cannot find a closing tag inside the script.
  const script = output[0].code.replaceAll('</', '<\\/');
  const libraryStyles = styles.map((file) => readFileSync(resolve(file), 'utf8'));
  const cssFiles = readdirSync(join(packageDir, 'src/page'), {
    recursive: true,
    encoding: 'utf8',
  }).filter((file) => file.endsWith('.css') && file !== 'page.css');
  const style = [...libraryStyles, ...['page.css', ...cssFiles.sort()].map(readSource)].join('\n');
  const html = readSource('page.html')
    .replace('<!-- style -->', () => `<style>${style}</style>`)
    .replace('<!-- script -->', () => `<script>${script}</script>`);

  const page = { html, scriptSource: toCspHashSource(script), styleSource: toCspHashSource(style) };
  const file = join(packageDir, 'dist/built-page.js');
  const text = `export const page = ${JSON.stringify(page)};\n`;
  // Skip the write if nothing changed. A newer timestamp would trigger a rebuild of every bundle
  // that contains the page.
  if (!existsSync(file) || readFileSync(file, 'utf8') !== text) writeFileSync(file, text);
}

/** @param {string} text */
function toCspHashSource(text) {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
}
