// With ETCDCTL_API set, `auth enable` protects the keys of that API alone. A line after it says so.
import { nameFlag, servesV3 } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import type { Context } from '../../context/context.js';
import { tell } from '../../context/context.js';

const limits = { timeoutMs: 2_000 };

/** `api` is the one in which the command has succeeded. */
export async function explainOpenKeys(
  cluster: Cluster,
  words: readonly string[],
  api: '2' | '3',
  context: Context,
): Promise<void> {
  const enables = words.some((word, at) => word === 'auth' && words[at + 1] === 'enable');
  if (!enables || !servesV3(cluster.plan)) return;
  const other = api === '2' ? '3' : '2';
  // An API that refuses the request, or is not served, has no open keys.
  const isOpen = await (other === '2' ? isV2Open : isV3Open)(cluster).catch(() => false);
  if (!isOpen) return;
  const etcdctl = `ETCDCTL_API=${other} corral etcdctl${nameFlag(cluster.name)}`;
  const guest = `  ${etcdctl} -u root role revoke guest --path '/*' --readwrite\n`;
  tell(
    context,
    `corral: all keys of the v${other} API stay open, since ETCDCTL_API is set. To protect them:\n` +
      `  ${etcdctl} user add root\n  ${etcdctl} auth enable\n${other === '2' ? guest : ''}`,
  );
}

async function isV2Open(cluster: Cluster): Promise<boolean> {
  await using client = await cluster.client(limits);
  return !(await client.auth.isEnabled());
}

async function isV3Open(cluster: Cluster): Promise<boolean> {
  await using client = await cluster.etcd3(limits);
  await client.get('health');
  return true;
}
