// Opens a page in the user's browser.
import { spawn } from 'node:child_process';
import { platform } from 'node:os';
import { isAbsolute } from 'node:path';
import { findTool } from '@corral/kit';

type Environment = Readonly<Record<string, string | undefined>>;

/** Returns false if no browser could be started. Does not wait for the browser to load the page. */
export async function openInBrowser(page: string, environment: Environment): Promise<boolean> {
  const opener = findOpener(environment);
  if (opener === undefined) return false;
  const child = spawn(opener, [page], { env: environment, stdio: 'ignore', detached: true });
  const isStarted = await new Promise<boolean>((resolve) => {
    child.once('spawn', () => resolve(true));
    child.once('error', () => resolve(false));
  });
  child.unref();
  return isStarted;
}

/** Returns the path of a program that can open a web page. Like other tools, prefers `$BROWSER`. */
function findOpener(environment: Environment): string | undefined {
  const { BROWSER = '', DISPLAY = '', WAYLAND_DISPLAY = '' } = environment;
  // Without a desktop, skip xdg-open, which is often installed but shows nothing. Debian also
  // installs it as `open`.
  const hasDesktop = DISPLAY !== '' || WAYLAND_DISPLAY !== '' || platform() === 'darwin';
  const names = [BROWSER, ...(hasDesktop ? ['xdg-open', 'open'] : []), 'wslview'];
  return names
    .filter((name) => name !== '')
    .map((name) => (isAbsolute(name) ? name : findTool(name, environment, [])))
    .find((path) => path !== undefined);
}
