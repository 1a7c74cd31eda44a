// Tests the fault proxy with applications that use several endpoints. A request must have the same
// name and count whichever member receives it, so that a fault hits the intended request.
import { Etcd3 } from 'etcd3';
import type { IOptions } from 'etcd3';
import { systemClock } from '@corral/kit';
import { Witness, casesOf, learn } from '@corral/witness';
import type { Failure, Seen } from '@corral/witness';
import { describe } from 'vitest';
import { expect, sharedTest } from '../src/vitest.js';
import type { Cluster } from '../src/client/cluster.js';

type Program = (urls: readonly string[]) => Promise<void>;

async function withEtcd3(options: IOptions, use: (etcd: Etcd3) => Promise<void>): Promise<void> {
  const etcd = new Etcd3(options);
  await use(etcd).finally(() => etcd.close());
}

/** Retries `request` until it succeeds. */
async function patiently<T>(request: () => PromiseLike<T>): Promise<T> {
  for (;;) {
    try {
      return await request();
    } catch {
      await systemClock.sleep(20);
    }
  }
}

async function writeAndRead(etcd: Etcd3): Promise<void> {
  for (const i of [1, 2, 3, 4, 5, 6]) await patiently(() => etcd.put(`jobs/${i}`).value('x'));
  await patiently(() => etcd.getAll().prefix('jobs/').count());
}

const programs: Readonly<Record<string, Program>> = {
  'is configured with all members': (urls) => withEtcd3({ hosts: [...urls] }, writeAndRead),
  'discovers the other members through one': async ([first = '']) => {
    const answer = await patiently(() =>
      fetch(`${first}/v3/cluster/member/list`, { method: 'POST', body: '{}' }),
    );
    const { members } = (await answer.json()) as { members: { clientURLs: string[] }[] };
    await withEtcd3({ hosts: members.flatMap(({ clientURLs }) => clientURLs) }, writeAndRead);
  },
  'fails over to the next member': async (urls) => {
    let failed = 0;
    const post = (path: string, body: object) => async (): Promise<void> => {
      const url = urls[failed % urls.length] ?? '';
      failed += 1;
      await fetch(`${url}/v3/kv/${path}`, { method: 'POST', body: JSON.stringify(body) });
      failed -= 1;
    };
    for (const i of [1, 2, 3, 4, 5, 6]) await patiently(post('put', { key: btoa(`jobs/${i}`) }));
    await patiently(post('range', { key: btoa('jobs/'), range_end: btoa('jobs0') }));
  },
};

async function witnessOf(cluster: Cluster): Promise<Witness> {
  const { nodes } = await cluster.status();
  const members = nodes.flatMap(({ clientUrls }) => clientUrls.slice(0, 1));
  return Witness.open({ members, clock: systemClock });
}

const requestsOf = (seen: readonly Seen[]): readonly string[] =>
  seen.filter(({ sort }) => sort !== 'watch').map(({ name, count }) => `${name}#${count}`);

describe('fault injection with several endpoints', () => {
  for (const [what, program] of Object.entries(programs)) {
    sharedTest(`hits the intended request of an application that ${what}`, async ({ cluster }) => {
      await using witness = await witnessOf(cluster);
      const plain: (readonly Seen[])[] = [];
      for (let run = 0; run < 3; run += 1) {
        witness.begin();
        await program(witness.urls);
        plain.push([...witness.seen]);
      }
      const vocabulary = learn(plain);
      const cases = casesOf(plain[2]!, vocabulary).filter(({ kind }) => kind === 'answer-lost');
      const hits: (readonly Partial<Failure>[])[] = [];
      for (const failure of cases) {
        witness.begin({ failure, vocabulary });
        await program(witness.urls);
        const hit = witness.seen.filter((seen) => seen.failure !== undefined);
        hits.push(hit.map(({ name, count }) => ({ name, count, kind: 'answer-lost' })));
      }

      expect(plain.map(requestsOf)).toEqual([
        requestsOf(plain[0]!),
        requestsOf(plain[0]!),
        requestsOf(plain[0]!),
      ]);
      expect(requestsOf(plain[0]!).filter((name) => name.startsWith('Put'))).toEqual(
        [1, 2, 3, 4, 5, 6].map((i) => `Put jobs/${i}#1`),
      );
      expect(cases.length).toBeGreaterThan(1);
      expect(hits).toEqual(cases.map((one) => [one]));
    });
  }
});
