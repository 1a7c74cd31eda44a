// Tests a compaction of the v3 history. Every member must reject reads and watches before the compacted
// revision, and must serve that revision and all later ones as before.
import { createChangeSource } from '../../store/change-source.js';
import { V3Client } from '../../store/v3-client.js';
import { findAddress, requestTimeoutMs, toNotCovered } from './member-client.js';
import { sequenceWait, uniqueKey } from './sequence.js';
import type { SequenceClient, SequenceCluster, SequenceResult } from './sequence.js';
import { WatchProbe } from './watch-probe.js';

type Compaction = {
  readonly directory: string;
  readonly revision: number;
  readonly lastRevision: number;
};

const compactedError = 'a compaction error';

/** Writes a few versions of some keys, and compacts between them. This discards the history of all keys. */
export async function compactHistory(
  cluster: SequenceCluster,
  client: SequenceClient,
): Promise<SequenceResult> {
  if (!client.histories.has('v3'))
    return { kind: 'not-covered', reason: 'compaction needs the v3 API' };
  const { leader, followers } = await cluster.waitFor.roles(sequenceWait);
  const status = await cluster.status({ units: false });
  let compaction: Compaction | undefined;
  for (const name of [leader, ...followers]) {
    const member = new V3Client({
      endpoints: [findAddress(status, name).url],
      timeoutMs: requestTimeoutMs,
    });
    try {
      compaction ??= await writeAndCompact(member);
      const problem = await findWrongResponse(member, compaction);
      if (problem === undefined) continue;
      const { revision } = compaction;
      // An automatic compaction may have discarded more in the meantime.
      if ((await member.etcd3.call('hashKv', {})).compactRevision > revision)
        return { kind: 'not-covered', reason: 'another compaction followed' };
      return {
        kind: 'violation',
        reason: `on ${name}, after a compaction at revision ${revision}, ${problem}`,
      };
    } catch (error) {
      return toNotCovered(error);
    } finally {
      member.close();
    }
  }
  return { kind: 'passed' };
}

async function writeAndCompact({ etcd3 }: V3Client): Promise<Compaction> {
  const directory = `/corral-check/${uniqueKey('compaction')}`;
  const names = ['changed', 'deleted-after', 'deleted-before', 'kept'];
  await Promise.all(names.map((name) => etcd3.put(`${directory}/${name}`, '1')));
  await etcd3.delete(`${directory}/deleted-before`);
  // Compact at a put. Older releases of etcd lose the event of a deletion at the compacted revision.
  const { revision } = await etcd3.put(`${directory}/changed`, '2');
  await etcd3.delete(`${directory}/deleted-after`);
  const { revision: lastRevision } = await etcd3.put(`${directory}/changed`, '3');
  await etcd3.call('compact', { revision, physical: true });
  return { directory, revision, lastRevision };
}

async function findWrongResponse(
  member: V3Client,
  { directory, revision, lastRevision }: Compaction,
): Promise<string | undefined> {
  const source = createChangeSource(member, directory);
  const format = (entries: readonly { key: string; value?: string | undefined }[]): string =>
    `[${entries.map(({ key, value = 'none' }) => `${key.slice(directory.length + 1)}=${value}`).join(' ')}]`;
  const requests = {
    async read(at: number): Promise<string> {
      try {
        return format((await member.etcd3.list({ prefix: `${directory}/` }, { revision: at })).kvs);
      } catch (error) {
        if (source.isHistoryGone(error)) return compactedError;
        throw error;
      }
    },
    async watch(at: number): Promise<string> {
      await using probe = new WatchProbe(source, at);
      await probe.waitFor(lastRevision);
      return probe.isHistoryGone ? compactedError : format(probe.changes);
    },
  };
  // The reads come first. They are linearizable, so the member has applied the compaction before the watches.
  for (const [request, at, expected] of [
    ['read', lastRevision, '[changed=3 kept=1]'],
    ['read', revision, '[changed=2 deleted-after=1 kept=1]'],
    ['read', revision - 1, compactedError],
    ['watch', revision, '[changed=2 deleted-after=none changed=3]'],
    ['watch', revision - 1, compactedError],
  ] as const) {
    const actual = await requests[request](at);
    if (actual !== expected)
      return `a ${request} of ${directory} at revision ${at} returned ${actual} instead of ${expected}`;
  }
  return undefined;
}
