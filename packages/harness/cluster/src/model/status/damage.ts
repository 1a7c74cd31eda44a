// Describes nodes whose etcd cannot start, and chooses the command that repairs each one. Pure, so it
// also runs in a browser.
import { joinRemedies, shellQuote } from '@corral/kit/page';
import type { NameFlag, Remedy } from '@corral/kit/page';
import { currentRole, isCentral, votersOf } from './status.js';
import type { ClusterStatus, NodeStatus } from './status.js';

type Members = Pick<ClusterStatus, 'nodes' | 'otherMembers' | 'etcd'>;

/**
 * Explains why the node's etcd cannot start, and how to repair it. `why` is phrased to follow the node's name.
 * Returns undefined if the node is not damaged.
 */
export function explainDamage(
  node: NodeStatus,
  status: Members,
  flag: NameFlag,
): { readonly why: string; readonly remedy: Remedy } | undefined {
  const { name, damage } = node;
  if (damage === undefined) return undefined;
  if (damage.kind === 'data')
    return { why: `is damaged (${damage.cause})`, remedy: chooseDataRemedy(node, status, flag) };
  return {
    why: `cannot start its store (${damage.cause})`,
    remedy: `corral node restart ${name}${flag}  # after you have fixed the cause, for example in corral shell ${name}${flag}`,
  };
}

/**
 * Whether the voters still form a majority without the nodes for which `isLost` returns true. With a real
 * etcd, a member that was added but has never started counts as a lost voter. With Corral's etcd, it does not
 * count as a voter at all.
 */
export function canFormQuorum(
  { nodes, otherMembers = [], etcd }: Members,
  isLost = (node: NodeStatus): boolean => node.damage !== undefined,
): boolean {
  const countsUnstarted = etcd !== undefined;
  const voters = votersOf(nodes).filter(({ unstarted }) => countsUnstarted || unstarted !== true);
  // Match by peer URL to avoid counting a member twice. For a moment after a node has started its member, the
  // member list still shows that member as unstarted.
  const nodeUrls = voters.flatMap(({ peerUrls }) => peerUrls);
  const externalVoters = otherMembers
    .filter(({ name }) => countsUnstarted || name !== '')
    .filter(
      ({ learner, peerUrls }) =>
        learner !== true && !peerUrls.some((url) => nodeUrls.includes(url)),
    );
  const lostCount =
    voters.filter(isLost).length + externalVoters.filter(({ name }) => name === '').length;
  return lostCount === 0 || lostCount < (voters.length + externalVoters.length) / 2;
}

/**
 * Chooses the remedy for a node with damaged data. The remedy deletes a member's files only if a majority has
 * intact data, and therefore every acknowledged write.
 */
function chooseDataRemedy(node: NodeStatus, status: Members, flag: NameFlag): Remedy {
  const remove = ({ name }: NodeStatus): Remedy => `corral node rm ${name}${flag}`;
  const add = (replaced: NodeStatus): Remedy => {
    const role = currentRole(replaced);
    const { cloudConfig: file, hasUnknownKeys } = replaced.damage ?? {};
    if (file === undefined) return `corral node add --role ${role}${flag}`;
    const options = `--cloud-config ${shellQuote(file)}${hasUnknownKeys ? ' --ignore-unknown' : ''}`;
    return `corral node add --role ${role} ${options}${flag}`;
  };
  if (!isCentral(node)) {
    // Add the new worker first, because it copies its cloud-config from an existing worker. But if the old
    // worker has its own file, remove it first, because the new worker may need its hostname.
    const steps = [add(node), remove(node)];
    return joinRemedies(node.damage?.cloudConfig === undefined ? steps : steps.reverse());
  }
  if (!canFormQuorum(status, hasLostData)) return restoreQuorumRemedy(status, flag);
  if (node.damage?.hasManualTls === true)
    return `replace the member on ${node.name} as in docs/guides/runbooks.md, because a new node would lack its TLS settings`;
  // etcd rejects a new member while another one is down, so all removals come first.
  const members = status.nodes.filter(isCentral).filter(hasLostData);
  return joinRemedies([...members.map(remove), ...members.map(add)]);
}

function hasLostData({ damage }: NodeStatus): boolean {
  return damage?.kind === 'data';
}

/**
 * Returns the remedy for a lost quorum: restart the cluster from the undamaged member with the highest commit
 * index, or else from a backup. The remedy deletes no files.
 */
export function restoreQuorumRemedy(status: Members, flag: NameFlag): Remedy {
  const [survivor] = votersOf(status.nodes)
    .filter((voter) => !hasLostData(voter))
    .sort((a, b) => (b.raft?.commit ?? 0) - (a.raft?.commit ?? 0));
  if (survivor === undefined)
    return 'corral up OTHER-NAME --from BACKUP  # no member has sound data; this cluster keeps its files. Without a backup, see "Damaged files" in docs/components/store.md';
  const { name, state } = survivor;
  if (state !== 'running') return `corral node start ${name}${flag}`;
  return `corral exec ${name}${flag} -- sh -c '${forceNewClusterScript}'  # makes ${name} the only member, without any writes that it has missed`;
}

/**
 * A script that restarts etcd with ETCD_FORCE_NEW_CLUSTER in a drop-in. It removes the drop-in right away,
 * because each further start with that setting would remove the other members again.
 */
const forceNewClusterScript = [
  'f=/etc/systemd/system/etcd2.service.d/zz-force.conf',
  'printf "[Service]\\nEnvironment=ETCD_FORCE_NEW_CLUSTER=true\\n" >$f && systemctl daemon-reload && systemctl restart etcd2',
  's=$?',
  'rm $f',
  'systemctl daemon-reload',
  'exit $s',
].join('; ');
