// Tests that the changes of a run, or of one test in it, are either complete or missing with a reason.
import { notObserved } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ChangeLog } from '../src/changes/change-log.js';
import type { ObservedChanges } from '../src/changes/recording.js';
import { crdKeyPrefix } from '../src/changes/stored-objects.js';
import { TestRecorder } from '../src/test-recorder.js';
import { FakeStore } from './fake-store.js';

async function startLog() {
  const [store, clock] = [new FakeStore(), new ManualClock()];
  const log = new ChangeLog(store.client, clock);
  onTestFinished(() => log.close());
  await store.createConfigMap('earlier');
  await log.start('/registry/');
  return { store, clock, log };
}

/** Returns the names of the changed objects, or the reason why they are missing. */
function summarize(changes: ObservedChanges): readonly string[] | string {
  if (changes.kind === 'missing') return changes.reason;
  return changes.value.map(({ object }) => object.metadata.name);
}

describe('the changes of a run', () => {
  it.each([
    [1_000, ['a']],
    [1_001, 'the watch on etcd lagged, so the times of the changes are unknown'],
    [30_000, 'etcd did not deliver the changes within 30 s'],
  ])('with a watch that lags by %i ms are: %j', async (lagMs, expected) => {
    const { store, clock, log } = await startLog();
    store.setWatchStalled(true);
    await store.createConfigMap('a');

    const changes = log.finish();
    await clock.advance(0);
    await clock.advance(lagMs);
    store.setWatchStalled(false);

    expect(summarize(await changes)).toEqual(expected);
  });

  it('are complete if the final read is slow, but all changes had arrived before it', async () => {
    const { store, clock, log } = await startLog();
    await store.createConfigMap('a');
    await log.flush();
    store.setWatchStalled(true);

    const changes = log.finish();
    await clock.advance(29_999);
    store.setWatchStalled(false);

    expect(summarize(await changes)).toEqual(['a']);
  });

  it('have the time of the flush that follows them, and include deletions', async () => {
    const { store, clock, log } = await startLog();
    const at = clock.wallTime();

    await store.createConfigMap('a');
    store.deleteLastKey();
    await log.flush();
    await clock.advance(100);

    expect(await log.finish()).toMatchObject({
      value: [
        { at, type: 'created' },
        { at, type: 'deleted' },
      ],
    });
  });

  it('are flushed only once the watch has delivered them', async () => {
    const { store, clock, log } = await startLog();
    await log.flush();
    store.setWatchStalled(true);
    const state = { isFlushed: false };

    const flushed = log.flush().then(() => (state.isFlushed = true));
    await clock.advance(29_999);
    const wasFlushedEarly = state.isFlushed;
    // The wait must end at the timeout, although the watch never resumes.
    await clock.advance(1);
    await flushed;

    expect(wasFlushedEarly).toBe(false);
  });

  it('include the first CRD of the main server, but not that of a server from envtest', async () => {
    const { store, log } = await startLog();
    await log.include('/envtest/');

    for (const name of log.prefixes) {
      const crd = { apiVersion: 'v1', kind: 'CustomResourceDefinition', metadata: { name } };
      await store.put(`${name}${crdKeyPrefix}a`, JSON.stringify(crd));
    }

    expect(summarize(await log.finish())).toEqual(['/registry/']);
  });

  it('start anew with the next run, whose watch replaces the previous one', async () => {
    const { store, log } = await startLog();
    await store.createConfigMap('a');

    await log.start('/registry/');
    await store.createConfigMap('b');

    expect(summarize(await log.finish())).toEqual(['b']);
    expect([store.isWatched, log.prefixes]).toEqual([false, []]);
  });

  it('are still recorded long after a flush', async () => {
    const { store, clock, log } = await startLog();
    await log.flush();

    await clock.advance(60_000);
    await store.createConfigMap('a');

    expect(summarize(await log.finish())).toEqual(['a']);
  });

  it('are missing if the watch fails, as after a compaction', async () => {
    const { store, log } = await startLog();

    store.failWatch(new Error('required revision has been compacted'));

    expect(await log.finish()).toEqual(
      notObserved('the watch on etcd failed: required revision has been compacted'),
    );
  });

  it('are missing if the final read fails', async () => {
    const { store, log } = await startLog();

    store.putError = new Error('no leader');

    expect(await log.finish()).toEqual(
      notObserved('the last changes could not be read from etcd: no leader'),
    );
  });

  it('are missing once the recording has been stopped', async () => {
    const { log } = await startLog();

    await log.finish();

    expect(await log.finish()).toEqual(notObserved('the recording had been stopped'));
  });

  it('cover a further API server only while it is included', async () => {
    const { store, log } = await startLog();

    await store.createConfigMap('before', '/envtest/');
    await log.include('/envtest/');
    await store.createConfigMap('during', '/envtest/');
    await log.exclude('/envtest/');
    await store.createConfigMap('after', '/envtest/');

    expect(summarize(await log.finish())).toEqual(['during']);
  });
});

describe('the changes of one test in a shared process', () => {
  async function startRecorder() {
    const { store, clock, log } = await startLog();
    const recorder = new TestRecorder(store.client, log, () => Promise.resolve(true));
    return { store, clock, log, recorder };
  }

  it("follow those of the suite's setup and of the shared hook", async () => {
    const { store, recorder } = await startRecorder();
    await store.createConfigMap('setup');
    await recorder.start();
    await store.createConfigMap('hook');
    await recorder.finishTest();

    await recorder.start({ keepsObjects: true });
    await store.createConfigMap('test');
    const recorded = await recorder.finishTest();

    expect(summarize(recorded)).toEqual(['setup', 'hook', 'test']);
  });

  it.each([1_001, 30_000])(
    'need a new process after the watch has lagged by %i ms',
    async (lagMs) => {
      const { store, clock, recorder } = await startRecorder();
      await recorder.start();
      store.setWatchStalled(true);
      await store.createConfigMap('a');

      const recorded = recorder.finishTest();
      await clock.advance(0);
      await clock.advance(lagMs);
      store.setWatchStalled(false);

      expect(await recorded).toMatchObject({ kind: 'missing', isTransient: true });
      expect(await recorder.start({ keepsObjects: true })).toBe(false);
    },
  );

  it('keep their process if a new one could not be recorded either', async () => {
    const { log, recorder } = await startRecorder();
    await recorder.start();

    log.invalidate('the objects are encrypted');

    expect(await recorder.start({ keepsObjects: true })).toBe(true);
  });

  it.each(['setup', 'test'])('are missing if the recording broke during the %s', async (phase) => {
    const { log, recorder } = await startRecorder();

    if (phase === 'setup') log.invalidate('it broke');
    await recorder.start();
    log.invalidate('it broke');

    expect(await recorder.finishTest()).toEqual(notObserved('it broke'));
  });
});
