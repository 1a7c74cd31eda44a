// Compares the members' leases, attached keys and v2 expiration times at the end of a check. Members that all
// restart from snapshots may all lose the same thing, so they are also compared with what was written.
import { PollTimeoutError, poll, systemClock } from '@corral/kit';
import type { ApiName } from '../store/store-apis.js';
import type { StoreAddress } from '../workload/options.js';
import {
  createExpiringState,
  findDisagreement,
  findUnexpectedState,
  readState,
} from './sequences/expiring-state.js';
import type { StateDescription } from './sequences/expiring-state.js';
import { connectMember, requestTimeoutMs, toNotCovered } from './sequences/member-client.js';
import type { MemberClient } from './sequences/member-client.js';
import type { SequenceCluster, SequenceResult } from './sequences/sequence.js';

export type MemberStateOptions = {
  readonly members: readonly StoreAddress[];
  readonly apis: readonly ApiName[];
  /** A store directory that nothing else writes to. */
  readonly directory: string;
};

/**
 * Leaves leases and keys that outlive the check, and a key that describes them. If the requests fail on
 * every member, `compareMemberState` reports that as `not-covered`.
 */
export async function writeLongLivedState({
  members,
  apis,
  directory,
}: MemberStateOptions): Promise<void> {
  for (const address of members) {
    using member = connectMember(address, apis);
    try {
      // Each attempt has its own keys, because a failed write may still take effect.
      const changeState = await createExpiringState(member, `${directory}/${address.name}`);
      const description = JSON.stringify(await changeState());
      await member.etcd2?.keys.set(`${directory}/expected`, description);
      await member.etcd3?.put(`${directory}/expected`, description);
      return;
    } catch (error) {
      toNotCovered(error);
    }
  }
}

/**
 * Compares the members with each other, and with what `writeLongLivedState` wrote. The cluster must be
 * healthy, and the clients halted. Rejects if `signal` aborts.
 */
export async function compareMemberState(
  { members: addresses, apis, directory }: MemberStateOptions,
  cluster: Pick<SequenceCluster, 'status'>,
  withinMs: number,
  signal?: AbortSignal,
): Promise<SequenceResult> {
  const members = addresses.map((address) => connectMember(address, apis));
  const close = (): void => {
    for (const member of members) member[Symbol.dispose]();
  };
  const readAppliedIndexes = async (): Promise<readonly (number | undefined)[]> => {
    const { nodes } = await cluster.status({ units: false });
    return members.map(({ name }) => nodes.find((node) => node.name === name)?.raft?.applied);
  };
  let previousDifference: string | undefined;
  let obstacle = 'the members did not respond';
  const compare = async (): Promise<SequenceResult | undefined> => {
    const [expected] = await Promise.all(
      members.map((member) => readExpectedState(member, directory)),
    );
    const indexesBefore = await readAppliedIndexes();
    const states = await Promise.all(
      members.map(async (member) => [member.name, await readState(member, '')] as const),
    );
    const [index, ...otherIndexes] = new Set([...indexesBefore, ...(await readAppliedIndexes())]);
    const [loss] = states.flatMap(
      ([name, state]) => findUnexpectedState(name, state, expected ?? {}) ?? [],
    );
    const difference = loss ?? findDisagreement(new Map(states));
    if (difference === undefined)
      return expected === undefined
        ? { kind: 'not-covered', reason: 'the long-lived leases and keys were not written' }
        : { kind: 'passed' };

    // Short leases still expire, and a member may report an index while it applies that entry. A difference
    // therefore counts only if it is seen twice.
    const isRepeated = difference === previousDifference;
    previousDifference = difference;
    obstacle = 'the members did not stay at the same applied index';
    if (!isRepeated) return undefined;
    if (loss !== undefined) return { kind: 'violation', reason: loss };
    if (index === undefined || otherIndexes.length > 0) return undefined;
    return {
      kind: 'violation',
      reason: `the members differ at applied index ${index}: ${difference}`,
    };
  };
  const tryCompare = (): Promise<SequenceResult | undefined> =>
    compare().catch((error: unknown) => void (obstacle = toNotCovered(error).reason));
  signal?.addEventListener('abort', close);
  try {
    return await poll(tryCompare, {
      clock: systemClock,
      what: "the members' state",
      timeoutMs: withinMs,
      signal,
    });
  } catch (error) {
    if (!(error instanceof PollTimeoutError)) throw error;
    return { kind: 'not-covered', reason: obstacle };
  } finally {
    signal?.removeEventListener('abort', close);
    close();
  }
}

/** Reads the description of the long-lived state. The read is linearizable, so the member catches up first. */
async function readExpectedState(
  { clients }: MemberClient,
  directory: string,
): Promise<StateDescription | undefined> {
  const listings = await Promise.all(
    [...clients.values()].map((client) => client.list(directory, requestTimeoutMs)),
  );
  const [description] = listings.flatMap(
    ({ keys }) => keys.get(`${directory}/expected`)?.value ?? [],
  );
  return description === undefined ? undefined : (JSON.parse(description) as StateDescription);
}
