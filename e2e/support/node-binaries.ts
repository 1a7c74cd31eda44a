// Lists the other Node versions that tests can use on this host.
import { execFileSync } from 'node:child_process';

/** Returns the version and path of each Node binary in CORRAL_TEST_NODES, a colon-separated list of paths. */
export function listConfiguredNodeBinaries(): readonly (readonly [string, string])[] {
  const paths = (process.env['CORRAL_TEST_NODES'] ?? '').split(':').filter((path) => path !== '');
  return paths.map((node) => [
    execFileSync(node, ['--version'], { encoding: 'utf8' }).trim(),
    node,
  ]);
}
