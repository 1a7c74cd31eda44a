// Detects whether the host allows user namespaces.
import { spawnSync } from 'node:child_process';
import { reportNotTested } from './not-tested.js';

/** If the host denies them, reports `feature` as untested, with the reason. */
export function allowsUserNamespaces(feature: string): boolean {
  const { status, error, stderr } = spawnSync('unshare', [
    '--user',
    '--map-root-user',
    '--mount',
    'true',
  ]);
  if (status === 0) return true;
  const reason = error?.message ?? stderr.toString().trim();
  reportNotTested(
    `not tested: ${feature}, since this machine does not allow namespaces: ${reason}`,
  );
  return false;
}
