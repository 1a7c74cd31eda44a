// Tests that an application's requests get the same names, in whatever order its workers send them.
import { status } from '@grpc/grpc-js';
import type { ServiceError } from '@grpc/grpc-js';
import { randomPrng, systemClock } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { FaultProxy, selectFaults, learnVocabulary } from '../../src/index.js';
import type { RecordedRequest } from '../../src/index.js';
import { GrpcClient } from '../support/grpc-client.js';
import { stores } from '../support/store.js';

/** Retries a request once if its outcome is unknown. */
class RetryingClient extends GrpcClient {
  override call: GrpcClient['call'] = async (...request) =>
    super.call(...request).catch((error: unknown) => {
      if ((error as ServiceError).code !== status.UNAVAILABLE) throw error;
      return super.call(...request);
    });
}

/** Five workers, each with its own lease, take jobs from a queue and store the results under random keys. */
async function runApplication(url: string): Promise<void> {
  const prng = randomPrng();
  using producer = new RetryingClient(url);
  for (let job = 0; job < 10; job += 1) await producer.call('put', { key: `queue/${job}` });
  const work = async (): Promise<void> => {
    using client = new RetryingClient(url);
    const { id } = await client.call('leaseGrant', { ttl: 60 });
    await client.call('put', { key: `workers/${id}`, lease: id });
    for (;;) {
      const { kvs } = await client.call('range', { key: 'queue/', rangeEnd: 'queue0' });
      const job = kvs[prng.below(Math.max(kvs.length, 1))];
      if (job === undefined) return;
      await systemClock.sleep(prng.below(3));
      const { succeeded } = await client.call('txn', {
        compare: [{ target: 2, key: job.key, modRevision: job.modRevision }],
        success: [{ requestDeleteRange: { key: job.key } }],
      });
      const name = `results/${prng.below(2 ** 30).toString(36)}-${Date.now()}`;
      if (succeeded) await client.call('put', { key: name, value: job.key });
    }
  };
  await Promise.all([work(), work(), work(), work(), work()]);
}

it.each(stores)(
  'injects every selected `answer-lost` fault in a later run against %s',
  async (_, start) => {
    const store = await start();
    onTestFinished(() => store.stop());
    await using proxy = await FaultProxy.open({ members: [store.url], clock: systemClock });
    const url = proxy.urls[0]!;
    const runs: (readonly RecordedRequest[])[] = [];
    for (let run = 0; run < 3; run += 1) {
      proxy.begin();
      await runApplication(url);
      runs.push([...proxy.seen]);
    }

    const vocabulary = learnVocabulary(runs);
    const faults = selectFaults(runs[2]!, vocabulary).filter(({ kind }) => kind === 'answer-lost');
    const injected: unknown[] = [];
    for (const fault of faults) {
      proxy.begin({ failure: fault, vocabulary });
      await runApplication(url);
      const faulted = proxy.seen.filter((request) => request.failure !== undefined);
      injected.push(faulted.map(({ name, count }) => ({ name, count, kind: 'answer-lost' })));
    }

    expect(faults.map(({ name }) => name.replace(/\d+/g, 'N'))).toEqual([
      'Put queue/N',
      'LeaseGrant',
      'Put workers/{lease}',
      'Get all below queue/',
      'Txn: if queue/N is unchanged: delete queue/N',
      'Put results/*',
    ]);
    expect(injected).toEqual(faults.map((fault) => [fault]));
  },
);
