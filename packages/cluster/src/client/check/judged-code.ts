// The code that a check of a cluster judges. In a working tree that has to be the code of its sources: a verdict on
// an older build would be taken for one on them.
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

/** Before a cluster is booted for a check. Throws ClusterError E_INSTALLATION. */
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
 * Names the code that the stores run: "etcd2 0123456789ab"; undefined where nodes do not tell. Throws ClusterError
 * E_INSTALLATION where some run older code than the sources of this working tree.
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

/** That of the image which nodes in containers would get now. */
async function codeOfNodeImage(): Promise<string> {
  const { nodeImageReference } = await import('@corral/images');
  return nodeImageReference().split(':').at(-1) ?? '';
}

/** A working tree has the package and the compiled files: a command of the one may meet a cluster of the other. */
function buildsOf(tree: string, own: Installation): readonly Installation[] {
  const places = ['dist', 'packages/cluster/dist/model/programs'];
  return [own, ...places.map((place) => findInstallation(join(tree, place)))];
}
