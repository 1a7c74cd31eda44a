// Identifies the code that a check is about to test. In a working tree that code must match the
// sources, or a verdict on a stale build would be mistaken for a verdict on the sources.
import { join } from 'node:path';
import { ClusterError, shellQuote } from '@corral/kit';
import { findInstallation } from '../../model/programs/installation.js';
import type { Installation } from '../../model/programs/installation.js';
import { codeOfStore, sourceSinceBuild, treeOf } from '../../model/programs/store-code.js';
import { nameFlag } from '../../model/status/missing.js';
import type { ClusterStatus } from '../../model/status/status.js';
import { buildComponent } from '../dev/build.js';
import { findComponent } from '../../keeper/dev/components.js';

const store = findComponent('kv-raft');

/**
 * Throws ClusterError E_INSTALLATION if a source file has changed since the last build. Call it
 * before booting a cluster for a check.
 */
export function requireNewBuild(installation: Installation = findInstallation()): void {
  const changed = sourceSinceBuild(installation);
  if (changed === undefined) return;
  const tree = treeOf(installation) ?? '.';
  throw new ClusterError(
    'E_INSTALLATION',
    `nodes would run older code than the sources: ${changed} has changed since the last build`,
    { remedies: [`cd ${shellQuote(tree)} && npm run package`] },
  );
}

/**
 * Describes the code that the members run, such as "etcd2 0123456789ab". Returns undefined if no
 * node reports its code. Throws ClusterError E_INSTALLATION if a member runs code that is older
 * than the sources of this working tree.
 */
export async function judgedCode(
  { name, nodes, etcd }: Pick<ClusterStatus, 'name' | 'nodes' | 'etcd'>,
  installation: Installation = findInstallation(),
  codeOfImage: () => Promise<string> = codeOfNodeImage,
): Promise<string | undefined> {
  if (etcd !== undefined) return `etcd ${etcd.version}`;
  const stores = nodes.flatMap(({ name: node, state, dev, code, container }) => {
    const developed = dev[store.program];
    const known = developed ?? code;
    if (state !== 'running' || known === undefined) return [];
    const isOfImage = developed === undefined && typeof container === 'string';
    return [{ node, code: known, isDeveloped: developed !== undefined, isOfImage }];
  });
  const tree = treeOf(installation);
  if (tree !== undefined) {
    const changed = sourceSinceBuild(installation);
    const installed = buildsOf(tree, installation)
      .filter((build) => sourceSinceBuild(build) === undefined)
      .map(codeOfStore);
    const hasImage = changed === undefined && stores.some(({ isOfImage }) => isOfImage);
    if (hasImage) installed.push(await codeOfImage());
    const sources = stores.some(({ isDeveloped }) => isDeveloped)
      ? (await buildComponent(store, tree)).hash
      : undefined;
    const old = stores.filter(({ code, isDeveloped }) =>
      isDeveloped ? code !== sources : !installed.includes(code),
    );
    const why = changed === undefined ? '' : `: ${changed} has changed since the last build`;
    if (old.length > 0) {
      const names = old.map(({ node }) => node).join(' ');
      const message = `${names} ${old.length === 1 ? 'runs' : 'run'} code that differs from the sources${why}`;
      const remedies = [`corral dev ${store.name}${nameFlag(name)}`] as const;
      throw new ClusterError('E_INSTALLATION', message, { remedies });
    }
  }
  const codes = [...new Set(stores.map(({ code }) => code))];
  return codes.length === 0 ? undefined : `${store.program} ${codes.join(', ')}`;
}

/** Returns the tag of the image that new container nodes would use. */
async function codeOfNodeImage(): Promise<string> {
  const { nodeImageReference } = await import('@corral/images');
  return nodeImageReference().split(':').at(-1) ?? '';
}

/**
 * A working tree contains two builds: the npm package and the compiled files. A command from one
 * build may check a cluster that the other one started.
 */
function buildsOf(tree: string, own: Installation): readonly Installation[] {
  const places = ['dist', 'packages/cluster/dist/model/programs'];
  return [own, ...places.map((place) => findInstallation(join(tree, place)))];
}
