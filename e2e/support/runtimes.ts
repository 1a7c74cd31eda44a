// Detects the kinds of nodes that tests can boot on this host.
import type { RuntimeKind } from '@corral/cluster';
import { findContainerSkipReason } from '@corral/cluster/testing';

/** Returns undefined if nodes of this kind can boot. */
export async function findRuntimeSkipReason(runtime: RuntimeKind): Promise<string | undefined> {
  if (runtime === 'docker') return findContainerSkipReason();
  return process.platform === 'linux'
    ? undefined
    : 'process nodes are not tested here: they need Linux';
}
