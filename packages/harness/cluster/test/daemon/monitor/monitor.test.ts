// Tests the cluster monitor. All watchers share one stream of updates, and nothing is polled while
// there is no watcher.
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import type { ClusterUpdate, WriteRates } from '../../../src/model/events/events.js';
import { toEventUpdates } from '../../../src/daemon/monitor/event-log.js';
import { StatusMonitor } from '../../../src/daemon/monitor/monitor.js';
import type { ClusterStatus, NodeStatus } from '../../../src/model/status/status.js';
import { assessHealth } from '../../../src/model/status/status.js';
import { nodeStatus } from '../../support/node-status.js';

/** A monitor over three fake members, whose status, logs and metrics the test controls. */
class Fixture {
  readonly clock = new ManualClock();
  readonly logs = new Map<string, string[]>();
  readonly updates: string[] = [];
  pollCount = 0;
  writes = 0;
  leader = 'n1';
  term = 2;
  readonly stoppedNodes = new Set<string>();
  isChanging = false;
  injectingNode = '';
  metricsDelayMs = 0;
  statusError: Error | undefined;
  readonly rates: WriteRates[] = [];
  #statusGate: Promise<void> | undefined;
  readonly monitor = new StatusMonitor({
    clock: this.clock,
    logger: new RecordingLog(),
    since: 0,
    source: {
      status: async () => {
        if (this.statusError !== undefined) throw this.statusError;
        const status = this.#status();
        const gate = this.#statusGate;
        this.#statusGate = undefined;
        await gate;
        return status;
      },
      faults: () => [],
      isChanging: () => this.isChanging,
      isInjecting: (name) => this.injectingNode === name,
      logLines: (name) => Promise.resolve(this.logs.get(name) ?? []),
      metrics: async () => {
        const text = `etcd_debugging_store_writes_total ${this.writes}`;
        if (this.metricsDelayMs > 0) await this.clock.sleep(this.metricsDelayMs);
        return text;
      },
    },
  });

  elect(leader: string, clockOffsetMs = 0): void {
    this.leader = leader;
    this.term += 1;
    const fields = { msg: 'leader elected', term: this.term, leader, role: 'leader' };
    const time = new Date(this.clock.wallTime() + clockOffsetMs).toISOString();
    this.logs.set(leader, [...(this.logs.get(leader) ?? []), JSON.stringify({ time, ...fields })]);
  }

  /** Delays the response to the next status poll until the returned function is called. */
  holdNextPoll(): () => void {
    let release = (): void => undefined;
    this.#statusGate = new Promise<void>((resolve) => (release = resolve));
    return () => release();
  }

  /** Returns a function that stops the watcher. */
  async watch(after?: number): Promise<() => void> {
    const abortController = new AbortController();
    const emit = (update: ClusterUpdate): void => {
      this.updates.push(formatUpdate(update));
      if (update.kind === 'rates') this.rates.push(update.rates);
    };
    void this.monitor.watch({ after }, emit, abortController.signal);
    await this.clock.advance(0);
    return () => abortController.abort();
  }

  #status(): ClusterStatus {
    this.pollCount += 1;
    const nodes = ['n1', 'n2', 'n3'].map((name): NodeStatus => {
      const role = name === this.leader ? 'leader' : 'follower';
      const raft = { role, term: this.term, commit: 5, applied: 5 } as const;
      const isDown = this.stoppedNodes.has(name);
      return nodeStatus(name, {
        state: isDown ? 'stopped' : 'running',
        raft: isDown ? null : raft,
      });
    });
    return {
      schema: 1,
      name: 'w',
      runtime: 'process',
      discovery: null,
      ...assessHealth(nodes),
      leader: this.leader,
      nodes,
      timings: { total: 0, steps: [] },
    };
  }
}

function formatUpdate(update: ClusterUpdate): string {
  if (update.kind === 'status') return `status ${update.status.state}`;
  if (update.kind === 'rates') return `${update.rates.writesPerSecond} writes/s`;
  if (update.kind === 'missed') return 'missed';
  const { event } = update;
  if (event.kind === 'election') return `${event.leader} after ${event.before}`;
  return event.kind === 'node' ? `${event.node} ${event.state}` : event.kind;
}

describe('cluster monitor', () => {
  it('sends a new watcher the status, then past events, then each change', async () => {
    const fixture = new Fixture();
    fixture.elect('n1');
    fixture.monitor.record({ kind: 'order', node: 'n2', action: 'restart' });

    const unwatch = await fixture.watch(0);
    expect(fixture.updates.splice(0)).toEqual(['status healthy', 'order', 'n1 after null']);

    fixture.writes = 50;
    fixture.elect('n2');
    fixture.stoppedNodes.add('n3');
    await fixture.clock.advance(2_000);
    expect(fixture.updates.splice(0)).toEqual([
      'n3 stopped',
      'status degraded',
      'n2 after n1',
      '25 writes/s',
    ]);
    unwatch();
  });

  it('stops reporting a healthy cluster while its status cannot be read', async () => {
    const fixture = new Fixture();
    const unwatch = await fixture.watch();

    fixture.statusError = new Error('Docker does not respond');
    await fixture.clock.advance(3_000);
    fixture.statusError = undefined;
    await fixture.clock.advance(1_000);

    expect(fixture.updates.filter((update) => update.startsWith('status'))).toEqual([
      'status healthy',
      'status degraded',
      'status healthy',
    ]);
    unwatch();
  });

  it.each([
    [9_000, ['status healthy']],
    [11_000, ['status healthy', 'status degraded', 'status healthy']],
  ])('reports the states around a poll that hangs for %i ms as %j', async (hangMs, expected) => {
    const fixture = new Fixture();
    const unwatch = await fixture.watch();

    const release = fixture.holdNextPoll();
    await fixture.clock.advance(1_000 + hangMs);
    release();
    await fixture.clock.advance(20_000);

    expect(fixture.updates.filter((update) => update.startsWith('status'))).toEqual(expected);
    unwatch();
  });

  it('reports a `kill` fault without a separate event for the stopped node', async () => {
    const fixture = new Fixture();
    const unwatch = await fixture.watch();
    fixture.updates.length = 0;

    fixture.stoppedNodes.add('n3');
    fixture.injectingNode = 'n3';
    await fixture.clock.advance(1_000);
    fixture.injectingNode = '';
    fixture.monitor.record({ kind: 'fault', fault: 1, spec: { kind: 'kill', node: 'n3' } });

    fixture.stoppedNodes.add('n2');
    const release = fixture.holdNextPoll();
    await fixture.clock.advance(1_000);
    fixture.monitor.record({ kind: 'fault', fault: 2, spec: { kind: 'kill', node: 'n2' } });
    release();
    await fixture.clock.advance(1_000);

    expect(fixture.updates.filter((update) => /fault|stopped/.test(update))).toEqual([
      'fault',
      'fault',
    ]);
    unwatch();
  });

  it('reports a `stop` fault without a separate node event, even if the node is slow to stop', async () => {
    const fixture = new Fixture();
    const unwatch = await fixture.watch();
    const startTime = fixture.clock.wallTime();
    await fixture.clock.advance(60_000);

    fixture.stoppedNodes.add('n2');
    const release = fixture.holdNextPoll();
    await fixture.clock.advance(1_000);
    const spec = { kind: 'stop', node: 'n2' } as const;
    fixture.monitor.record({ kind: 'fault', fault: 1, spec }, startTime);
    release();
    await fixture.clock.advance(1_000);

    expect(fixture.monitor.log.all.filter(({ kind }) => kind !== 'election')).toMatchObject([
      { kind: 'fault', at: startTime, tookMs: 61_000 },
    ]);
    unwatch();
  });

  it('computes the write rate correctly when members are slow to return metrics', async () => {
    const fixture = new Fixture();
    const unwatch = await fixture.watch();
    await fixture.clock.advance(2_000);
    fixture.writes = 50;
    fixture.metricsDelayMs = 300;
    await fixture.clock.advance(4_000);
    unwatch();

    const [first, second] = fixture.rates;
    const seconds = (second!.at - first!.at) / 1_000;
    expect(second!.writesPerSecond * seconds).toBeCloseTo(50);
  });

  it('shares one polling loop among watchers, and stops it when the last one leaves', async () => {
    const fixture = new Fixture();
    fixture.elect('n1');
    const [unwatchFirst, unwatchSecond] = [await fixture.watch(), await fixture.watch()];
    await fixture.clock.advance(5_000);
    const pollsWhileWatching = fixture.pollCount;
    unwatchFirst();
    unwatchSecond();
    await fixture.clock.advance(5_000);

    expect(pollsWhileWatching).toBeLessThanOrEqual(12);
    expect(fixture.pollCount).toBe(pollsWhileWatching);
  });

  it('replays past events in time order, with resume IDs that skip no event', async () => {
    const fixture = new Fixture();
    fixture.monitor.record({ kind: 'fault', fault: 1, spec: { kind: 'kill', node: 'n1' } });
    await fixture.clock.advance(10);
    fixture.elect('n2');
    await fixture.clock.advance(10);
    fixture.monitor.record({ kind: 'healed', fault: 1, spec: { kind: 'kill', node: 'n1' } });

    const unwatch = await fixture.watch(0);
    unwatch();
    const replayed = fixture.updates.slice(1);
    const [fault, healed, election] = fixture.monitor.log.all.map(({ id }) => id);

    expect(replayed).toEqual(['fault', 'n2 after null', 'healed']);
    expect(toEventUpdates(fixture.monitor.log.all)).toMatchObject([
      { event: { id: fault } },
      // The election was logged last and has the highest ID. Resuming from that ID would skip the
      // `healed` event.
      { event: { id: election }, resume: fault },
      { event: { id: healed } },
    ]);
    const { events } = await fixture.monitor.history(0, true);
    expect(events.map(({ kind }) => kind)).toEqual(['fault', 'election', 'healed']);
  });

  it('resumes after the last event ID that a watcher received', async () => {
    const fixture = new Fixture();
    fixture.elect('n1');
    fixture.monitor.record({ kind: 'rollout', text: 'other code' });
    const { id } = fixture.monitor.log.all[0]!;
    fixture.monitor.record({ kind: 'order', node: 'n2', action: 'stop' });
    fixture.updates.length = 0;

    (await fixture.watch(id))();
    expect(fixture.updates.splice(0)).toEqual(['status healthy', 'order', 'n1 after null']);

    // An ID from an earlier run of the cluster is unknown, so the watcher gets a `missed` update
    // and then all events. The ID is usually too low, but too high if the clock was set back.
    for (const unknownId of [id - 5, id + 5_000]) {
      fixture.updates.length = 0;
      (await fixture.watch(unknownId))();
      expect(fixture.updates).toEqual([
        'status healthy',
        'missed',
        'rollout',
        'order',
        'n1 after null',
      ]);
    }
  });

  it('does not report nodes that stop and start during a cluster change', async () => {
    const fixture = new Fixture();
    const unwatch = await fixture.watch();
    fixture.isChanging = true;
    fixture.stoppedNodes.add('n3');
    await fixture.clock.advance(1_000);
    fixture.isChanging = false;
    fixture.stoppedNodes.delete('n3');
    await fixture.clock.advance(1_000);
    expect(fixture.updates.filter((update) => update.startsWith('n3'))).toEqual([]);

    fixture.stoppedNodes.add('n3');
    await fixture.clock.advance(1_000);
    expect(fixture.updates).toContain('n3 stopped');
    unwatch();
  });

  it('returns a just-finished election from `history()` while a watcher is active', async () => {
    const fixture = new Fixture();
    fixture.elect('n1');
    const unwatch = await fixture.watch();
    await fixture.clock.advance(10);
    fixture.elect('n2');

    const { events } = await fixture.monitor.history(0, true);
    unwatch();
    expect(events.map((event) => event.kind === 'election' && event.leader)).toEqual(['n1', 'n2']);
  });

  it('does not add a separate state event for a node that was stopped or started while no watcher was active', async () => {
    const fixture = new Fixture();
    fixture.elect('n1');
    fixture.monitor.record({ kind: 'order', node: 'n3', action: 'stop' });
    fixture.stoppedNodes.add('n3');
    await fixture.monitor.history(0, true);
    fixture.monitor.record({ kind: 'order', node: 'n3', action: 'start' });
    fixture.stoppedNodes.delete('n3');
    await fixture.clock.advance(600_000);

    const { events } = await fixture.monitor.history(0, true);
    expect(events.map(({ kind }) => kind)).toEqual(['order', 'election', 'order']);
  });

  it('does not let a stale poll overwrite a newer one', async () => {
    const fixture = new Fixture();
    fixture.elect('n1');
    await fixture.monitor.history(0, true);
    const release = fixture.holdNextPoll();
    const olderPoll = fixture.monitor.history(0, true);
    await fixture.clock.advance(0);
    fixture.stoppedNodes.add('n3');
    const newerPoll = fixture.monitor.history(0, true);
    await fixture.clock.advance(0);
    release();
    await Promise.all([olderPoll, newerPoll]);

    const nodeEvents = fixture.monitor.log.all.flatMap((event) =>
      event.kind === 'node' ? [`${event.node} ${event.state}`] : [],
    );
    expect(nodeEvents).toEqual(['n3 stopped']);
  });
});

it.each([3_600_000, -3_600_000])(
  'dates elections by the host while a clock is off by %d ms',
  async (offsetMs) => {
    const fixture = new Fixture();
    const { clock, monitor } = fixture;
    const spec = { kind: 'clock', node: 'n2', offsetMs } as const;
    const times: number[] = [];
    const elect = async (leader: string, clockOffsetMs: number): Promise<void> => {
      await clock.advance(1_000);
      times.push(clock.wallTime());
      fixture.elect(leader, clockOffsetMs);
      await clock.advance(1_000);
    };

    await elect('n2', 0);
    monitor.record({ kind: 'fault', fault: 1, spec });
    await elect('n2', offsetMs);
    await elect('n1', 0);
    monitor.record({ kind: 'healed', fault: 1, spec });
    await elect('n2', 0);

    const { events } = await monitor.history(0, true);
    expect(events.filter(({ kind }) => kind === 'election').map(({ at }) => at)).toEqual(times);
  },
);
