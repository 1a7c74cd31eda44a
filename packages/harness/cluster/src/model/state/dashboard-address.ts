// The address of a cluster's dashboard: its own port, and a token that changes whenever the cluster
// starts.
import { randomBytes } from 'node:crypto';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * The environment variable that passes the token to the dashboard server. A command-line argument
 * would be visible to all local users.
 */
export const dashboardTokenVariable = 'CORRAL_PAGE_TOKEN';

export type DashboardAddress = { readonly port: number; readonly token: string };

/** Returns undefined if the cluster has never had a dashboard. */
export function readDashboardAddress(stateDir: string): DashboardAddress | undefined {
  try {
    const { port, token } = JSON.parse(
      readFileSync(addressPath(stateDir), 'utf8'),
    ) as Partial<DashboardAddress>;
    // Validate both values, so that a damaged file cannot send a browser to another site.
    const isValid = Number.isInteger(port) && /^[\w-]+$/.test(token ?? '');
    return isValid ? ({ port, token } as DashboardAddress) : undefined;
  } catch {
    return undefined;
  }
}

export function writeDashboardAddress(stateDir: string, address: DashboardAddress): void {
  writeFileSync(addressPath(stateDir), `${JSON.stringify(address)}\n`, { mode: 0o600 });
}

export function newDashboardToken(): string {
  return randomBytes(16).toString('base64url');
}

export function dashboardUrl({ port, token }: DashboardAddress): string {
  return `http://127.0.0.1:${port}/${token}/`;
}

/**
 * Writes an HTML file that redirects to the dashboard, to pass to the browser in place of the URL.
 * Any local user can read a command line, but only the owner can read this file.
 */
export function writeRedirectFile(stateDir: string, address: DashboardAddress): string {
  const path = join(stateDir, 'page.html');
  const url = dashboardUrl(address);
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

function addressPath(stateDir: string): string {
  return join(stateDir, 'page.json');
}
