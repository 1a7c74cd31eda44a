// Identifies the code that a check is about to test. In a working tree, it also rejects stale
// builds, whose verdict would say nothing about the current sources.
import { ClusterError, shellQuote } from '@corral/kit';
import { findInstallation } from '../../model/installation/installation.js';
import type { Installation } from '../../model/installation/installation.js';
import {
  hashStoreCode,
  findChangedSource,
  findWorkingTreeDir,
} from '../../model/installation/store-code.js';
import { nameFlag } from '../../model/status/missing-nodes.js';
import type { ClusterStatus } from '../../model/status/status.js';
import { buildComponent } from '../dev/build.js';
import { findComponent } from '../../model/installation/components.js';
import { currentNodeImageHash } from '../dev/node-image-hash.js';

const storeComponent = findComponent('kv-raft');

/**
 * Throws ClusterError E_INSTALLATION if a source file has changed since the last build. Call it
 * before booting a cluster for a check.
 */
export function requireFreshBuild(installation: Installation = findInstallation()): void {
  const changedSource = findChangedSource(installation);
  if (changedSource === undefined) return;
  const tree = findWorkingTreeDir(installation) ?? '.';
  throw new ClusterError(
    'E_INSTALLATION',
    `nodes would run older code than the sources: ${changedSource} has changed since the last build`,
    { remedies: [`cd ${shellQuote(tree)} && npm run package`] },
  );
}

/**
 * Describes the code that the members run, such as "etcd2 0123456789ab". Returns undefined if no
 * node reports its code. Throws ClusterError E_INSTALLATION if a member runs code that is older
 * than the sources of this working tree.
 */
export async function identifyCodeUnderTest(
  { name, nodes, etcd }: Pick<ClusterStatus, 'name' | 'nodes' | 'etcd'>,
  installation: Installation = findInstallation(),
  getImageHash: () => Promise<string> = currentNodeImageHash,
): Promise<string | undefined> {
  if (etcd !== undefined) return etcd.version === '' ? etcd.file : `etcd ${etcd.version}`;
  const members = nodes.flatMap(({ name: node, state, dev, code, container }) => {
    const devHash = dev[storeComponent.program];
    const hash = devHash ?? code;
    if (state !== 'running' || hash === undefined) return [];
    const runsImageCode = devHash === undefined && typeof container === 'string';
    return [{ node, code: hash, runsDevCode: devHash !== undefined, runsImageCode }];
  });
  const tree = findWorkingTreeDir(installation);
  if (tree !== undefined) {
    const changedSource = findChangedSource(installation);
    const freshHashes = changedSource === undefined ? [hashStoreCode(installation)] : [];
    const hasImage =
      changedSource === undefined && members.some(({ runsImageCode }) => runsImageCode);
    if (hasImage) freshHashes.push(await getImageHash());
    const sourcesHash = members.some(({ runsDevCode }) => runsDevCode)
      ? (await buildComponent(storeComponent, tree)).hash
      : undefined;
    const staleMembers = members.filter(({ code, runsDevCode }) =>
      runsDevCode ? code !== sourcesHash : !freshHashes.includes(code),
    );
    const reason =
      changedSource === undefined ? '' : `: ${changedSource} has changed since the last build`;
    if (staleMembers.length > 0) {
      const names = staleMembers.map(({ node }) => node).join(' ');
      const message = `${names} ${staleMembers.length === 1 ? 'runs' : 'run'} code that differs from the sources${reason}`;
      const remedies = [`corral dev ${storeComponent.name}${nameFlag(name)}`] as const;
      throw new ClusterError('E_INSTALLATION', message, { remedies });
    }
  }
  const hashes = [...new Set(members.map(({ code }) => code))];
  return hashes.length === 0 ? undefined : `${storeComponent.program} ${hashes.join(', ')}`;
}
