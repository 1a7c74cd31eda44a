import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Creates a temporary `CORRAL_HOME`. Pass `onTestFinished` or `afterAll` to choose when it is removed. */
export function createTempHome(onCleanup: (cleanup: () => void) => void): string {
  const home = mkdtempSync(join(tmpdir(), 'corral-env-'));
  onCleanup(() => rmSync(home, { recursive: true, force: true }));
  return home;
}
