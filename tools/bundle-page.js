// Bundles each web page into one HTML string, with an inline script and style whose hashes a
// Content-Security-Policy can allow. The result is written as a module, so every bundle that
// contains the page's server also contains the page. Part of `npm run build`.
//
//   node tools/bundle-page.js [PACKAGE...]
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { rolldown } from 'rolldown';

const packages = join(import.meta.dirname, '../packages');

/** The packages that have a web page, each with the stylesheets of the libraries that its page uses. */
const pages = { validator: [], dashboard: ['uplot/dist/uPlot.min.css'] };

const named = process.argv.slice(2);
for (const name of named.length > 0 ? named : Object.keys(pages))
  await bundlePage(name, pages[name]);

async function bundlePage(name, styles) {
  const home = join(packages, name);
  const source = (file) => readFileSync(join(home, 'src/page', file), 'utf8');
  const { resolve } = createRequire(join(home, 'package.json'));

  const bundle = await rolldown({ input: join(home, 'dist/page/main.js'), platform: 'browser' });
  const { output } = await bundle.generate({ format: 'iife', minify: true });
  await bundle.close();

  // Escape "</", so that the HTML parser cannot find a closing tag inside the script.
  const script = output[0].code.replaceAll('</', '<\\/');
  const foreign = styles.map((file) => readFileSync(resolve(file), 'utf8'));
  const own = readdirSync(join(home, 'src/page'), { recursive: true }).filter(
    (file) => file.endsWith('.css') && file !== 'page.css',
  );
  const style = [...foreign, ...['page.css', ...own.sort()].map(source)].join('\n');
  const html = source('page.html')
    .replace('<!-- style -->', () => `<style>${style}</style>`)
    .replace('<!-- script -->', () => `<script>${script}</script>`);

  const page = { html, scriptSource: sourceOf(script), styleSource: sourceOf(style) };
  const file = join(home, 'dist/built-page.js');
  const text = `export const page = ${JSON.stringify(page)};\n`;
  // Write the file only if it changed, because a newer file makes the bundles that contain it rebuild.
  if (!existsSync(file) || readFileSync(file, 'utf8') !== text) writeFileSync(file, text);
}

function sourceOf(text) {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
}
