// Builds a self-contained HTML page that opens from disk, with no scripts, fonts or network requests.
import { escapeHtml } from './escape.js';
import { style } from './style.js';

/**
 * Returns a complete HTML document. `title` is plain text, `body` is HTML, and `extraCss` is appended to the
 * shared style sheet.
 */
export function htmlPage(title: string, body: readonly string[], extraCss = ''): string {
  return [
    '<!doctype html>',
    '<html lang="en">',
    '<meta charset="utf-8">',
    '<meta name="viewport" content="width=device-width">',
    `<title>${escapeHtml(title)}</title>`,
    `<style>${style}${extraCss}</style>`,
    '<main>',
    ...body,
    '</main>',
    '</html>',
    '',
  ].join('\n');
}
