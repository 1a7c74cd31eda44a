// The reboot locks panel. It shows who holds each lock, and a command to release the lock of a
// machine that is stuck.
import { membersOf } from '@corral/cluster/status';
import { shellQuote } from '@corral/kit/page';
import type { Locks } from '../../server/api-types.js';
import { CopyableCommand, ErrorMessage, Loading } from '../common/components.js';
import { now, clusterState } from '../common/state.js';
import { formatRemaining } from '../format/time.js';
import { formatCorralCommand } from './corral-command.js';
import { usePolling } from './use-polling.js';

export function LocksPanel() {
  const { value: locks, error } = usePolling<Locks>('api/v1/locks');
  if (locks === undefined) return <Loading error={error} />;
  return (
    <div class="panel">
      <ErrorMessage error={error} />
      {locks.every(({ holders }) => holders.length === 0) && (
        <p class="aside">
          Machines whose cloud-config has <code>reboot-strategy: etcd-lock</code> acquire the reboot
          lock when an update is pending, so they reboot one after another. See
          docs/components/locksmith.md.
        </p>
      )}
      {locks.map((lock) => (
        <Lock key={lock.group} {...lock} />
      ))}
    </div>
  );
}

function Lock({ group, max, holders, problem }: Locks[number]) {
  return (
    <section class="card stack">
      <h2>{group === '' ? 'Machines without a group' : `Group ${group}`}</h2>
      <p>{problem ?? describeLock(max, holders.length)}</p>
      {holders.map(({ id, node, since, reason }) => (
        <div key={id}>
          <p>
            <b>{node ?? 'A machine outside the cluster'}</b> <code>{id}</code>
            {since !== null && ` for ${formatRemaining(now.value, Date.parse(since))}`}
            {reason !== null && `: ${reason}`}
          </p>
          <CopyableCommand
            title="If the machine will not come back, release its lock with"
            text={formatUnlockCommand(group, id)}
          />
        </div>
      ))}
    </section>
  );
}

function describeLock(max: number, holderCount: number): string {
  const machines = max === 1 ? 'One machine' : `${max} machines`;
  if (holderCount === 0) return `No machine holds the lock. ${machines} may reboot at a time.`;
  return `${holderCount} of ${max} reboot slots in use${holderCount < max ? '' : ': other machines must wait'}.`;
}

function formatUnlockCommand(group: string, id: string): string {
  const nodes = clusterState.value?.status.nodes ?? [];
  const runningNode = membersOf(nodes).find(({ state }) => state === 'running');
  const groupFlag = group === '' ? '' : ` -group ${shellQuote(group)}`;
  return formatCorralCommand(
    `exec ${runningNode?.name ?? 'n1'}`,
    `-- locksmithctl${groupFlag} unlock ${shellQuote(id)}`,
  );
}
