// Where a cluster's page is: a port of its own, and a token that is new whenever the cluster starts.
import { randomBytes } from 'node:crypto';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Has the token for the page's server. Any user of the machine could read it among the words of a command. */
export const pageTokenVariable = 'CORRAL_PAGE_TOKEN';

export type PageAddress = { readonly port: number; readonly token: string };

/** Undefined where the cluster has had no page yet. */
export function readPageAddress(folder: string): PageAddress | undefined {
  try {
    const { port, token } = JSON.parse(
      readFileSync(fileOf(folder), 'utf8'),
    ) as Partial<PageAddress>;
    // Whatever else stands there, a browser is led nowhere else.
    const isOurs = Number.isInteger(port) && /^[\w-]+$/.test(token ?? '');
    return isOurs ? ({ port, token } as PageAddress) : undefined;
  } catch {
    return undefined;
  }
}

export function writePageAddress(folder: string, address: PageAddress): void {
  writeFileSync(fileOf(folder), `${JSON.stringify(address)}\n`, { mode: 0o600 });
}

export function newPageToken(): string {
  return randomBytes(16).toString('base64url');
}

/** Only who has the token gets an answer there. */
export function pageUrl({ port, token }: PageAddress): string {
  return `http://127.0.0.1:${port}/${token}/`;
}

/**
 * A file for the program that opens the page, and that leads there: all users of the machine can read the words
 * of a command, and this file is for its owner alone.
 */
export function writePageFile(folder: string, address: PageAddress): string {
  const path = join(folder, 'page.html');
  const url = pageUrl(address);
  const text = `<!doctype html>
<meta charset="utf-8">
<meta name="referrer" content="no-referrer">
<meta http-equiv="refresh" content="0; url=${url}">
<title>Corral</title>
<a href="${url}">Open the cluster dashboard</a>
`;
  writeFileSync(path, text, { mode: 0o600 });
  chmodSync(path, 0o600);
  return path;
}

function fileOf(folder: string): string {
  return join(folder, 'page.json');
}
