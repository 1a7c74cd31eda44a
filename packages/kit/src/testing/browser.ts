// Locates Debian's Chromium for browser tests, which launch it with playwright-core.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { reportNotTested } from './not-tested.js';

/** The headless shell is preferred because it uses less than half the CPU time. */
const chromiumPaths = ['/usr/bin/chromium-headless-shell', '/usr/bin/chromium'];
const chromiumPath = chromiumPaths.find((path) => existsSync(path));

/** Launch options under which the browser can reach only this machine, as if the network were off. */
export const browserOptions = {
  executablePath: join(import.meta.dirname, '../../../../tools/testing/browser.js'),
  args: [
    `--program=${chromiumPath ?? ''}`,
    '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
    '--disable-background-networking',
    '--disable-component-update',
    '--disable-gpu',
    // Chromium's sandbox does not work for root.
    '--no-sandbox',
  ],
};

/** Whether a browser is installed. If not, reports that `page` is not tested. */
export function hasBrowserFor(page: string): boolean {
  const isInstalled = chromiumPath !== undefined;
  if (!isInstalled)
    reportNotTested(`${page} is not tested here: apt-get install chromium-headless-shell`);
  return isInstalled;
}
