import { describe, expect, it, onTestFinished } from 'vitest';
import type { History } from '@corral/history-checker';
import { listEvidence } from '../src/check/evidence.js';
import { evaluateHistory } from '../src/report/report.js';
import { RecordingClient } from '../src/workload/recording-client.js';
import { FakeStore } from './support/fake-store.js';

/** The members n1 and n2 do not replicate. */
async function startClient() {
  const [n1, n2] = await Promise.all([FakeStore.start(), FakeStore.start()]);
  const addresses = [
    { name: 'n1', url: n1.url },
    { name: 'n2', url: n2.url },
  ];
  const client = new RecordingClient({
    apis: ['v2'],
    stores: (node) => Promise.resolve(addresses.filter(({ name }) => name === (node ?? 'n1'))),
  });
  onTestFinished(() => client.halt());
  const history = (): History => client.histories.get('v2') ?? { operations: [], marks: [] };
  return { n1, client, history };
}

describe('RecordingClient', () => {
  it('records a history that passes on a correct store', async () => {
    const { client, history } = await startClient();

    await client.via('n1').put('color', 'red');
    const values = [await client.via('n1').get('color'), await client.via('n1').get('size')];
    await client.stop();

    expect(values).toEqual(['red', undefined]);
    expect(evaluateHistory(history())).toMatchObject({ verdict: 'passed', acknowledged: 1 });
  });

  it('records a stale read, and the evidence names both requests and their nodes', async () => {
    const { client, history } = await startClient();

    await client.via('n1').put('color', 'red');
    await client.via('n2').tryGet('color');

    const result = evaluateHistory(history());
    expect(result.verdict).toBe('violation');
    expect(listEvidence(history(), result)).toEqual([
      expect.stringContaining('via n1, key color: set "red" and got index 1'),
      expect.stringContaining('via n2, key color: read and was refused'),
    ]);
  });

  it('finds a lost write with its final reads', async () => {
    const { n1, client, history } = await startClient();
    n1.mode = 'lose-writes';

    await client.via('n1').put('color', 'red');
    await client.stop();

    expect(evaluateHistory(history()).lost).toHaveLength(1);
  });

  it('records an unknown outcome for a `tryPut` whose response is lost', async () => {
    const { n1, client, history } = await startClient();
    n1.mode = 'drop-response';

    expect(await client.via('n1').tryPut('color', 'red')).toBe(false);
    expect(history().operations).toMatchObject([{ outcome: { kind: 'unknown' } }]);
  });

  it('repeats a `put` until it is acknowledged', async () => {
    const { n1, client, history } = await startClient();
    n1.mode = 'drop-response';

    const written = client.via('n1').put('color', 'red');
    await expect.poll(() => history().operations.length).toBeGreaterThan(0);
    n1.mode = 'healthy';
    await written;
    await client.stop();

    expect(evaluateHistory(history())).toMatchObject({ verdict: 'passed', acknowledged: 1 });
  });

  it('rejects a key that the final reads would miss', async () => {
    const { client } = await startClient();

    await expect(client.via('n1').put('a/b', 'x')).rejects.toMatchObject({ code: 'E_USAGE' });
  });
});
