// Writes and reads the state that comparing the members' keys does not cover: v3 leases with their attached
// keys, and the expiration times of v2 nodes.
import { isEtcdError } from '@corral/etcd-client';
import type { EtcdClient, EtcdNode } from '@corral/etcd-client';
import type { Etcd3Client } from '@corral/etcd-client/v3';
import type { MemberClient } from './member-client.js';

/**
 * Maps the name of each key and lease to a description of it. No description includes a remaining time,
 * because each member counts that down by itself.
 */
export type StateDescription = Record<string, string>;

/** Changes the state that was created, and returns what every member must hold from then on. */
type ChangeState = () => Promise<StateDescription>;

const absent = 'absent';
/** This TTL is longer than any check. */
const ttl = 30 * 24 * 3_600;

/** Creates leases and keys with long TTLs. No write is retried, so a rejection leaves the state unknown. */
export async function createExpiringState(
  { etcd2, etcd3 }: MemberClient,
  directory: string,
): Promise<ChangeState> {
  const changeV2 = etcd2 && (await createV2State(etcd2, directory));
  const changeV3 = etcd3 && (await createV3State(etcd3, directory));
  return async () => ({ ...(await changeV2?.()), ...(await changeV3?.()) });
}

/**
 * Describes a member's leases and its keys below `directory`, from its local data. A follower of a real etcd
 * forwards TimeToLive to the leader, so only its list of leases and the lease of each key are its own.
 */
export async function readState(
  { etcd2, etcd3 }: MemberClient,
  directory: string,
): Promise<StateDescription> {
  const state: StateDescription = {};
  const addNode = (node: EtcdNode): void => {
    state[`v2 key ${node.key}`] = describeNode(node);
    for (const child of node.nodes) addNode(child);
  };
  try {
    if (etcd2 !== undefined) addNode((await etcd2.keys.get(directory, { recursive: true })).node);
  } catch (error) {
    if (!isEtcdError(error, 100)) throw error;
  }
  if (etcd3 === undefined) return state;
  const { kvs } = await etcd3.list({ prefix: `${directory}/` }, { serializable: true });
  for (const { key, value, lease } of kvs) state[`v3 key ${key}`] = describeKey(value, lease);
  const { leases } = await etcd3.call('leaseLeases', {});
  const responses = await Promise.all(
    leases.map(({ id }) => etcd3.call('leaseTimeToLive', { id, keys: true })),
  );
  for (const { id, grantedTtl, keys, ttl: remaining } of responses) {
    // The remaining times differ, but none of a long lease can have run out.
    const isOver = grantedTtl >= ttl && remaining <= 0;
    state[formatLease(id)] =
      `${describeLease(grantedTtl, keys)}${isOver ? ' with no time left' : ''}`;
  }
  return state;
}

/** Describes the first entry of `expected` that differs in the `state` of `member`. */
export function findUnexpectedState(
  member: string,
  state: StateDescription,
  expected: StateDescription,
): string | undefined {
  for (const [name, description] of Object.entries(expected)) {
    const actual = state[name] ?? absent;
    if (actual !== description)
      return `${name} is ${actual} on ${member}, but should be ${description}`;
  }
  return undefined;
}

/** Describes the first entry on which the members disagree. */
export function findDisagreement(
  statesByMember: ReadonlyMap<string, StateDescription>,
): string | undefined {
  const states = [...statesByMember.values()];
  const name = states
    .flatMap((state) => Object.keys(state))
    .sort()
    .find((candidate) => new Set(states.map((state) => state[candidate])).size > 1);
  if (name === undefined) return undefined;
  const versions = [...statesByMember].map(
    ([member, state]) => `${state[name] ?? absent} on ${member}`,
  );
  return `${name} is ${versions.join(', ')}`;
}

async function createV2State({ keys }: EtcdClient, directory: string): Promise<ChangeState> {
  const expected: StateDescription = {};
  const set: typeof keys.set = async (name, value, options) => {
    const response = await keys.set(`${directory}/${name}`, value, options);
    expected[`v2 key ${directory}/${name}`] = describeNode(response.node);
    return response;
  };
  await set('directory', undefined, { dir: true, ttl });
  await Promise.all(
    ['directory/kept', 'extended', 'permanent', 'deleted'].map((name) => set(name, 'old', { ttl })),
  );
  return async () => {
    await Promise.all([
      set('added', 'new', { ttl }),
      set('added-directory', undefined, { dir: true, ttl }),
      set('extended', 'new', { ttl: 2 * ttl, prevExist: true }),
      set('permanent', 'new'),
      keys.delete(`${directory}/deleted`),
    ]);
    return { ...expected, [`v2 key ${directory}/deleted`]: absent };
  };
}

async function createV3State(etcd3: Etcd3Client, directory: string): Promise<ChangeState> {
  const expected: StateDescription = {};
  const toKey = (name: string): string => `${directory}/${name}`;
  const grant = async (seconds: number): Promise<bigint> =>
    (await etcd3.call('leaseGrant', { ttl: seconds })).id;
  const put = async (name: string, value: string, lease = 0n): Promise<void> => {
    await etcd3.put(toKey(name), value, { lease });
    expected[`v3 key ${toKey(name)}`] = describeKey(value, lease);
  };
  const [keptLease, revokedLease] = await Promise.all([grant(ttl), grant(ttl)]);
  await Promise.all([
    ...['kept', 'moved', 'detached', 'deleted'].map((name) => put(name, 'old', keptLease)),
    put('revoked', 'old', revokedLease),
  ]);
  return async () => {
    const addedLease = await grant(2 * ttl);
    await Promise.all([
      put('added', 'new', addedLease),
      put('moved', 'new', addedLease),
      put('detached', 'new'),
      etcd3.delete(toKey('deleted')),
      etcd3.call('leaseRevoke', { id: revokedLease }),
    ]);
    return {
      ...expected,
      [`v3 key ${toKey('deleted')}`]: absent,
      [`v3 key ${toKey('revoked')}`]: absent,
      [formatLease(keptLease)]: describeLease(ttl, [toKey('kept')]),
      [formatLease(addedLease)]: describeLease(2 * ttl, [toKey('added'), toKey('moved')]),
      [formatLease(revokedLease)]: absent,
    };
  };
}

function describeNode({ dir, value, expiration }: EtcdNode): string {
  const expiry =
    expiration === undefined ? 'no TTL' : `expires ${new Date(expiration).toISOString()}`;
  return `${dir ? 'a directory' : JSON.stringify(value ?? '')} (${expiry})`;
}

function describeKey(value: string, lease: bigint): string {
  return `${JSON.stringify(value)} (${lease === 0n ? 'no lease' : formatLease(lease)})`;
}

function describeLease(grantedTtl: number, keys: readonly string[]): string {
  return `granted for ${grantedTtl} s (keys: ${keys.toSorted().join(' ') || 'none'})`;
}

function formatLease(id: bigint): string {
  return `lease ${id.toString(16)}`;
}
