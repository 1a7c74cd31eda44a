// A page that opens from disk: no script, no font, no address of the network.
import { escapeHtml } from './escape.js';
import { style } from './style.js';

/** `body` is HTML, `title` is text, `extraCss` is CSS behind that of all pages. */
export function htmlPage(title: string, body: readonly string[], more = ''): string {
  return [
    '<!doctype html>',
    '<html lang="en">',
    '<meta charset="utf-8">',
    '<meta name="viewport" content="width=device-width">',
    `<title>${escapeHtml(title)}</title>`,
    `<style>${style}${more}</style>`,
    '<main>',
    ...body,
    '</main>',
    '</html>',
    '',
  ].join('\n');
}
