// Tests the pace at which many nodes start, and when the wait for them times out.
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { joinNames } from '../../../src/daemon/controller/boot.js';
import { BootTracker } from '../../../src/daemon/controller/boot-tracker.js';
import { StartPacer } from '../../../src/daemon/controller/start-pacer.js';
import { stoppedStatus } from '../../../src/model/status/status.js';
import { v2Adapter } from '../../../src/model/store-adapters/v2-adapter.js';
import { MemoryRuntime } from '../../support/memory-runtime.js';
import { testPlan } from '../../support/plan.js';

function startNodes({
  central = 3,
  workers = 50,
  cores = 2,
  busyCores = 0,
  imageLoadMs = 0,
  startMs = (_name: string): number => 10_000,
}) {
  const plan = testPlan({ central, workers });
  const runtime = new MemoryRuntime();
  for (const node of plan.nodes) runtime.create(node);
  const clock = new ManualClock();
  const imagesLoadedAt = clock.now() + imageLoadMs;
  const [caller, daemon] = [new AbortController(), new AbortController()];
  const started: string[] = [];
  const progress: string[] = [];
  const tracker = new BootTracker({
    plan,
    clock,
    pacer: new StartPacer({
      clock,
      countCores: () => Promise.resolve(cores),
      readBusyCpuMs: () => busyCores * clock.now(),
      isLoadingImages: () => clock.now() < imagesLoadedAt,
    }),
    store: v2Adapter,
    getHandle: (name) => runtime.nodes.get(name)!,
    start: (name) => {
      started.push(name);
      return clock.sleep(startMs(name));
    },
    status: () => Promise.resolve(stoppedStatus(plan)),
    isRemoved: () => false,
    detectRemoval: () => Promise.resolve(false),
    isShuttingDown: () => daemon.signal.aborted,
    signal: caller.signal,
  });
  const outcome = tracker
    .waitForStarts(plan.nodes, 'the nodes', (text) => progress.push(text))
    .then(() => 'done', String);
  return { clock, started, progress, outcome, caller, daemon };
}

it.each([
  [{ cores: 1 }, 'n1 n2 n3 w1 w2'],
  [{ cores: 8 }, 'n1 n2 n3 w1..w13'],
  [{ central: 7 }, 'n1 n2 n3 n4 n5 n6 n7'],
])('with %o, starts %s at once', async (options, names) => {
  const { clock, started } = startNodes(options);

  await clock.advance(1);

  expect(joinNames(started.map((name) => ({ name })))).toBe(names);
});

it('outlasts the boot timeout while nodes keep coming up, and counts them', async () => {
  const { clock, progress, outcome } = startNodes({ workers: 140 });

  await clock.advance(125_000);
  expect(progress.at(-1)).toBe('60 of 143');
  await clock.advance(200_000);

  expect(await outcome).toBe('done');
});

it('starts the others despite hung nodes, and then times out', async () => {
  const { clock, progress, outcome } = startNodes({
    startMs: (name) => (/^w\d$/.test(name) ? 1e9 : 1_000),
  });

  await clock.advance(200_000);

  expect(progress.at(-1)).toBe('44 of 53');
  expect(await outcome).toContain('waited 120 s for the nodes');
});

it("starts nodes that all wait for the last one within systemd's start timeout", async () => {
  const { clock, started } = startNodes({ workers: 140, startMs: () => 1e9 });

  await clock.advance(89_000);

  expect(started).toHaveLength(143);
});

it('adds no starts on a saturated host until the boot is about to time out', async () => {
  const { clock, started } = startNodes({ workers: 140, busyCores: 2, startMs: () => 1e9 });

  await clock.advance(70_000);
  expect(started).toHaveLength(5);
  await clock.advance(25_000);

  expect(started).toHaveLength(143);
});

it('adds no starts while images are loading', async () => {
  const { clock, started } = startNodes({ imageLoadMs: 100_000, startMs: () => 1e9 });

  await clock.advance(99_000);
  expect(started).toHaveLength(5);
  await clock.advance(5_000);

  expect(started).toHaveLength(10);
});

it.each(['caller', 'daemon'] as const)('starts no more nodes once the %s gives up', async (who) => {
  const boot = startNodes({});

  boot[who].abort();
  await boot.clock.advance(200_000);

  expect(boot.started).toHaveLength(5);
  expect(await boot.outcome).not.toBe('done');
});

it('does not hide a missing node in a range of names', () => {
  const nodes = testPlan({ workers: 140 }).nodes.filter(({ name }) => name !== 'w3');

  expect(joinNames(nodes)).toBe('n1 w1 w2 w4..w140');
});
