// Runs Corral's commands on unsupported Node versions. These are the old binaries in
// CORRAL_TEST_NODES, plus the current Node with a faked version number.
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { checkNodeVersion } from '@corral/kit/needed-node';
import { listConfiguredNodeBinaries } from '../../../support/node-binaries.js';
import { createTempDir } from './distributions.js';
import type { RunResult } from './distributions.js';

/** The timeout is long because dozens of programs may start at once. */
const timeoutMs = 100_000;
const fakeVersion = '18.20.8';
const fakeVersionScript = `const versions = { ...process.versions, node: '${fakeVersion}' };
Object.defineProperty(process, 'versions', { value: versions });
Object.defineProperty(process, 'version', { value: 'v${fakeVersion}' });
`;

/** Each result includes `expectedStderr`, the error message that the command should print. */
export async function runOnOldNodeVersions(
  file: string,
  args: readonly string[] = [],
): Promise<readonly (RunResult & { readonly expectedStderr: string })[]> {
  await using tempDir = await createTempDir();
  const preload = join(tempDir.path, 'pretend.cjs');
  await writeFile(preload, fakeVersionScript);
  const oldNodes = listConfiguredNodeBinaries().filter(
    ([version]) => checkNodeVersion(version.slice(1)) !== undefined,
  );
  const nodes = [
    ...oldNodes.map(([version, node]) => ({ version: version.slice(1), node, options: '' })),
    { version: fakeVersion, node: process.execPath, options: `--require ${preload}` },
  ];
  return await Promise.all(
    nodes.map(async ({ version, node, options }) => {
      const env = {
        PATH: `${dirname(node)}:/usr/bin:/bin`,
        CORRAL_HOME: tempDir.path,
        DOCKER_HOST: `unix://${tempDir.path}/none`,
        NODE_OPTIONS: options,
      };
      const result = await promisify(execFile)(file, args, { env, timeout: timeoutMs }).then(
        ({ stdout, stderr }) => ({ code: 0, stdout, stderr }),
        (error: unknown) => error as RunResult,
      );
      const { code, stdout, stderr } = result;
      const expectedStderr = `Corral needs Node 26 or later, and this is ${version} (${node}): install a newer version, or put its directory first on PATH\n`;
      return { code, stdout, stderr, expectedStderr };
    }),
  );
}
