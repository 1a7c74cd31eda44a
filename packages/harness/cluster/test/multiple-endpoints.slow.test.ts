// Tests the fault proxy with applications that use several endpoints. A fault targets a request by
// name and occurrence count, so these must not depend on which member receives the request.
import { Etcd3 } from 'etcd3';
import type { IOptions } from 'etcd3';
import { systemClock } from '@corral/kit';
import { FaultProxy, selectFaults, learnVocabulary } from '@corral/fault-proxy';
import type { RequestFault, RecordedRequest } from '@corral/fault-proxy';
import { describe } from 'vitest';
import { expect, sharedTest } from '../src/vitest.js';
import type { Cluster } from '../src/client/cluster.js';

type Application = (urls: readonly string[]) => Promise<void>;

async function withEtcd3(options: IOptions, use: (etcd: Etcd3) => Promise<void>): Promise<void> {
  const etcd = new Etcd3(options);
  await use(etcd).finally(() => etcd.close());
}

async function retryUntilSuccess<T>(request: () => PromiseLike<T>): Promise<T> {
  for (;;) {
    try {
      return await request();
    } catch {
      await systemClock.sleep(20);
    }
  }
}

async function writeAndRead(etcd: Etcd3): Promise<void> {
  for (const i of [1, 2, 3, 4, 5, 6])
    await retryUntilSuccess(() => etcd.put(`jobs/${i}`).value('x'));
  await retryUntilSuccess(() => etcd.getAll().prefix('jobs/').count());
}

const applications: Readonly<Record<string, Application>> = {
  'is configured with all members': (urls) => withEtcd3({ hosts: [...urls] }, writeAndRead),
  'discovers all members from one endpoint': async ([firstUrl = '']) => {
    const response = await retryUntilSuccess(() =>
      fetch(`${firstUrl}/v3/cluster/member/list`, { method: 'POST', body: '{}' }),
    );
    const { members } = (await response.json()) as { members: { clientURLs: string[] }[] };
    await withEtcd3({ hosts: members.flatMap(({ clientURLs }) => clientURLs) }, writeAndRead);
  },
  'fails over to the next member': async (urls) => {
    let failedCount = 0;
    const post = (path: string, body: object) => async (): Promise<void> => {
      const url = urls[failedCount % urls.length] ?? '';
      failedCount += 1;
      await fetch(`${url}/v3/kv/${path}`, { method: 'POST', body: JSON.stringify(body) });
      failedCount -= 1;
    };
    for (const i of [1, 2, 3, 4, 5, 6])
      await retryUntilSuccess(post('put', { key: btoa(`jobs/${i}`) }));
    await retryUntilSuccess(post('range', { key: btoa('jobs/'), range_end: btoa('jobs0') }));
  },
};

async function openFaultProxy(cluster: Cluster): Promise<FaultProxy> {
  const { nodes } = await cluster.status();
  const members = nodes.flatMap(({ clientUrls }) => clientUrls.slice(0, 1));
  return FaultProxy.open({ members, clock: systemClock });
}

const formatRequests = (requests: readonly RecordedRequest[]): readonly string[] =>
  requests.filter(({ sort }) => sort !== 'watch').map(({ name, count }) => `${name}#${count}`);

describe('fault injection with several endpoints', () => {
  for (const [description, application] of Object.entries(applications)) {
    sharedTest(
      `hits the intended request of an application that ${description}`,
      async ({ cluster }) => {
        await using proxy = await openFaultProxy(cluster);
        const baselineRuns: (readonly RecordedRequest[])[] = [];
        for (let run = 0; run < 3; run += 1) {
          proxy.begin();
          await application(proxy.urls);
          baselineRuns.push([...proxy.seen]);
        }
        const vocabulary = learnVocabulary(baselineRuns);
        const faults = selectFaults(baselineRuns[2]!, vocabulary).filter(
          ({ kind }) => kind === 'answer-lost',
        );
        const hits: (readonly Partial<RequestFault>[])[] = [];
        for (const fault of faults) {
          proxy.begin({ failure: fault, vocabulary });
          await application(proxy.urls);
          const faultedRequests = proxy.seen.filter((request) => request.failure !== undefined);
          hits.push(
            faultedRequests.map(({ name, count }) => ({ name, count, kind: 'answer-lost' })),
          );
        }

        expect(baselineRuns.map(formatRequests)).toEqual([
          formatRequests(baselineRuns[0]!),
          formatRequests(baselineRuns[0]!),
          formatRequests(baselineRuns[0]!),
        ]);
        expect(formatRequests(baselineRuns[0]!).filter((name) => name.startsWith('Put'))).toEqual(
          [1, 2, 3, 4, 5, 6].map((i) => `Put jobs/${i}#1`),
        );
        expect(faults.length).toBeGreaterThan(1);
        expect(hits).toEqual(faults.map((fault) => [fault]));
      },
    );
  }
});
