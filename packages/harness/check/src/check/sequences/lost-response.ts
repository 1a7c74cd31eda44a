// Tests that a worker's proxy does not apply a write twice. A proxy that loses the response to a write cannot
// know whether the write was applied. If it retries the write, it may undo a later write of another client.
import { toNodeName } from '../../arguments/node-arguments.js';
import type { NodeRef } from '../../arguments/node-arguments.js';
import { PollTimeoutError, poll, systemClock } from '@corral/kit';
import { isCentral } from '../../cluster-view.js';
import { linksBetween } from '../../faults.js';
import { inject, sequenceWait, uniqueKey } from './sequence.js';
import type { SequenceClient, SequenceCluster, SequenceResult } from './sequence.js';

/**
 * The number of reads per member that are sent before the fault, to leave the worker's proxy with idle
 * connections to every member. The proxy cannot open new connections during the fault.
 */
const warmUpReadsPerMember = 4;
const applyTimeoutMs = 3_000;

/**
 * Writes through a worker while the members' responses cannot reach it, overwrites the key through
 * the leader, and resets the worker's connections. `worker` defaults to the first one.
 */
export async function loseResponseToWorker(
  cluster: SequenceCluster,
  client: SequenceClient,
  worker?: NodeRef,
): Promise<SequenceResult> {
  const key = uniqueKey('lost-response');
  const { nodes } = await cluster.status({ units: false });
  const name =
    worker === undefined ? nodes.find((node) => !isCentral(node))?.name : toNodeName(worker);
  if (name === undefined) return { kind: 'not-covered', reason: 'the cluster has no worker' };
  const { leader, followers } = await cluster.waitFor.roles(sequenceWait);
  const members = [leader, ...followers];
  const [proxy, direct] = [client.via(name, { timeoutMs: 10_000 }), client.via(leader)];
  await proxy.put(key, 'initial');
  const apiCount = client.histories.size;
  const warmUpReads = warmUpReadsPerMember * members.length;
  await Promise.all(Array.from({ length: warmUpReads }, () => proxy.tryGet(key)));

  const links = linksBetween(members, [name], { oneWay: true });
  const heal = await inject(cluster, { kind: 'cut', links });
  const write = proxy.tryPut(key, 'first');
  const isApplied = await waitForValue(() => direct.tryGet(key), 'first', apiCount);
  if (isApplied) {
    await direct.put(key, 'second');
    await inject(cluster, { kind: 'reset', links: linksBetween([name], members) });
  }
  await heal();
  const isAcknowledged = await write;
  if (!isApplied) return { kind: 'not-covered', reason: `${name} did not forward the write` };

  if ((await direct.tryGet(key)).includes('first') || (await direct.get(key)) === 'first') {
    const reason = `a write via ${name} whose response was lost took effect twice, and undid a later write`;
    return { kind: 'violation', reason };
  }
  return isAcknowledged
    ? { kind: 'not-covered', reason: `the response still reached ${name}` }
    : { kind: 'passed' };
}

/** Polls `read` until it returns `expected` for every API. Returns false after `applyTimeoutMs`. */
async function waitForValue(
  read: () => Promise<readonly (string | undefined)[]>,
  expected: string,
  apiCount: number,
): Promise<boolean> {
  const hasValue = async (): Promise<true | undefined> => {
    const values = await read();
    return values.filter((value) => value === expected).length === apiCount || undefined;
  };
  try {
    return await poll(hasValue, { clock: systemClock, what: expected, timeoutMs: applyTimeoutMs });
  } catch (error) {
    if (error instanceof PollTimeoutError) return false;
    throw error;
  }
}
