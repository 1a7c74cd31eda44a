// Nodes that are too old for our programs: those among CORRAL_TEST_NODES, and this very one, which says that it is.
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { checkNodeVersion } from '@corral/kit/needed-node';
import { namedNodes, temporaryFolder } from './shipped.js';
import type { Ran } from './shipped.js';

/** Ends a program that goes on with an old Node. Dozens may start at once. */
const limitMs = 100_000;
const pretended = '18.20.8';
const pretence = `const versions = { ...process.versions, node: '${pretended}' };
Object.defineProperty(process, 'versions', { value: versions });
Object.defineProperty(process, 'version', { value: 'v${pretended}' });
`;

/** Runs a command with each of these Nodes, which has to say what is expected. */
export async function runOnOldNodes(
  file: string,
  words: readonly string[] = [],
): Promise<readonly (Ran & { readonly right: string })[]> {
  await using folder = await temporaryFolder();
  const preload = join(folder.path, 'pretend.cjs');
  await writeFile(preload, pretence);
  const old = namedNodes().filter(([version]) => checkNodeVersion(version.slice(1)) !== undefined);
  const nodes = [
    ...old.map(([version, node]) => ({ version: version.slice(1), node, options: '' })),
    { version: pretended, node: process.execPath, options: `--require ${preload}` },
  ];
  return await Promise.all(
    nodes.map(async ({ version, node, options }) => {
      const env = {
        PATH: `${dirname(node)}:/usr/bin:/bin`,
        CORRAL_HOME: folder.path,
        DOCKER_HOST: `unix://${folder.path}/none`,
        NODE_OPTIONS: options,
      };
      const ran = await promisify(execFile)(file, words, { env, timeout: limitMs }).then(
        ({ stdout, stderr }) => ({ code: 0, stdout, stderr }),
        (error: unknown) => error as Ran,
      );
      const { code, stdout, stderr } = ran;
      const right = `Corral needs Node 20.19 or later, and this is ${version} (${node}): install a newer version, or put its directory first on PATH\n`;
      return { code, stdout, stderr, right };
    }),
  );
}
