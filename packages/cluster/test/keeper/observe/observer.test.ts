// Tests the cluster monitor. All watchers share one stream of updates, and nothing is polled while
// there is no watcher.
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import type { ClusterNews, Rates } from '../../../src/model/news/news.js';
import { newsInOrder } from '../../../src/keeper/observe/event-log.js';
import { Observer } from '../../../src/keeper/observe/observer.js';
import type { ClusterStatus, NodeStatus } from '../../../src/model/status/status.js';
import { judge } from '../../../src/model/status/status.js';
import { node } from '../../support/node-status.js';

/** A monitor over three fake members, whose status, logs and metrics the test controls. */
class World {
  readonly clock = new ManualClock();
  readonly logs = new Map<string, string[]>();
  readonly heard: string[] = [];
  looks = 0;
  writes = 0;
  leader = 'n1';
  term = 2;
  readonly down = new Set<string>();
  isChanging = false;
  breaking = '';
  slowMs = 0;
  readonly rates: Rates[] = [];
  #held: Promise<void> | undefined;
  readonly observer = new Observer({
    clock: this.clock,
    logger: new RecordingLog(),
    since: 0,
    sights: {
      status: async () => {
        const status = this.#status();
        const held = this.#held;
        this.#held = undefined;
        await held;
        return status;
      },
      faults: () => [],
      isChanging: () => this.isChanging,
      isBreaking: (name) => this.breaking === name,
      logLines: (name) => Promise.resolve(this.logs.get(name) ?? []),
      metrics: async () => {
        const text = `etcd_debugging_store_writes_total ${this.writes}`;
        if (this.slowMs > 0) await this.clock.sleep(this.slowMs);
        return text;
      },
    },
  });

  elect(leader: string): void {
    this.leader = leader;
    this.term += 1;
    const fields = { msg: 'leader elected', term: this.term, leader, role: 'leader' };
    const time = new Date(this.clock.wallTime()).toISOString();
    this.logs.set(leader, [...(this.logs.get(leader) ?? []), JSON.stringify({ time, ...fields })]);
  }

  /** Delays the response to the next status poll until the returned function is called. */
  hold(): () => void {
    let release = (): void => undefined;
    this.#held = new Promise<void>((resolve) => (release = resolve));
    return () => release();
  }

  /** Starts a watcher and returns a function that stops it. */
  async watch(after?: number): Promise<() => void> {
    const left = new AbortController();
    const emit = (news: ClusterNews): void => {
      this.heard.push(words(news));
      if (news.kind === 'rates') this.rates.push(news.rates);
    };
    void this.observer.watch({ after }, emit, left.signal);
    await this.clock.advance(0);
    return () => left.abort();
  }

  #status(): ClusterStatus {
    this.looks += 1;
    const nodes = ['n1', 'n2', 'n3'].map((name): NodeStatus => {
      const role = name === this.leader ? 'leader' : 'follower';
      const raft = { role, term: this.term, commit: 5, applied: 5 } as const;
      const isDown = this.down.has(name);
      return node(name, {
        state: isDown ? 'stopped' : 'running',
        raft: isDown ? null : raft,
      });
    });
    return {
      schema: 1,
      name: 'w',
      runtime: 'process',
      discovery: null,
      ...judge(nodes),
      leader: this.leader,
      nodes,
      timings: { total: 0, steps: [] },
    };
  }
}

function words(news: ClusterNews): string {
  if (news.kind === 'status') return `status ${news.status.state}`;
  if (news.kind === 'rates') return `${news.rates.writesPerSecond} writes/s`;
  if (news.kind === 'missed') return 'missed';
  const { event } = news;
  if (event.kind === 'election') return `${event.leader} after ${event.before}`;
  return event.kind === 'node' ? `${event.node} ${event.state}` : event.kind;
}

describe('cluster monitor', () => {
  it('sends the status, then past events, then each change', async () => {
    const world = new World();
    world.elect('n1');
    world.observer.tell({ kind: 'order', node: 'n2', action: 'restart' });

    const leave = await world.watch(0);
    expect(world.heard.splice(0)).toEqual(['status healthy', 'order', 'n1 after null']);

    world.writes = 50;
    world.elect('n2');
    world.down.add('n3');
    await world.clock.advance(2_000);
    expect(world.heard.splice(0)).toEqual([
      'n3 stopped',
      'status degraded',
      'n2 after n1',
      '25 writes/s',
    ]);
    leave();
  });

  it('reports only the fault, not the node stop that it causes', async () => {
    const world = new World();
    const leave = await world.watch();
    world.heard.length = 0;

    world.down.add('n3');
    world.breaking = 'n3';
    await world.clock.advance(1_000);
    world.breaking = '';
    world.observer.tell({ kind: 'fault', fault: 1, spec: { kind: 'kill', node: 'n3' } });

    world.down.add('n2');
    const release = world.hold();
    await world.clock.advance(1_000);
    world.observer.tell({ kind: 'fault', fault: 2, spec: { kind: 'kill', node: 'n2' } });
    release();
    await world.clock.advance(1_000);

    expect(world.heard.filter((one) => /fault|stopped/.test(one))).toEqual(['fault', 'fault']);
    leave();
  });

  it('reports only the fault even if stopping the node took a long time', async () => {
    const world = new World();
    const leave = await world.watch();
    const began = world.clock.wallTime();
    await world.clock.advance(60_000);

    world.down.add('n2');
    const release = world.hold();
    await world.clock.advance(1_000);
    const spec = { kind: 'stop', node: 'n2' } as const;
    world.observer.tell({ kind: 'fault', fault: 1, spec }, began);
    release();
    await world.clock.advance(1_000);

    expect(world.observer.log.all.filter(({ kind }) => kind !== 'election')).toMatchObject([
      { kind: 'fault', at: began, tookMs: 61_000 },
    ]);
    leave();
  });

  it('computes rates over the polling interval, even with slow responses', async () => {
    const world = new World();
    const leave = await world.watch();
    await world.clock.advance(2_000);
    world.writes = 50;
    world.slowMs = 300;
    await world.clock.advance(4_000);
    leave();

    const [first, second] = world.rates;
    const seconds = (second!.at - first!.at) / 1_000;
    expect(second!.writesPerSecond * seconds).toBeCloseTo(50);
  });

  it('shares one poll among watchers and stops polling without any', async () => {
    const world = new World();
    world.elect('n1');
    const [first, second] = [await world.watch(), await world.watch()];
    await world.clock.advance(5_000);
    const both = world.looks;
    first();
    second();
    await world.clock.advance(5_000);

    expect(both).toBeLessThanOrEqual(12);
    expect(world.looks).toBe(both);
  });

  it('replays past events in time order with safe resume IDs', async () => {
    const world = new World();
    world.observer.tell({ kind: 'fault', fault: 1, spec: { kind: 'kill', node: 'n1' } });
    await world.clock.advance(10);
    world.elect('n2');
    await world.clock.advance(10);
    world.observer.tell({ kind: 'healed', fault: 1, spec: { kind: 'kill', node: 'n1' } });

    const leave = await world.watch(0);
    leave();
    const seen = world.heard.slice(1);
    const [fault, healed, election] = world.observer.log.all.map(({ id }) => id);

    expect(seen).toEqual(['fault', 'n2 after null', 'healed']);
    expect(newsInOrder(world.observer.log.all)).toMatchObject([
      { event: { id: fault } },
      // The election was logged last and has the highest ID. Resuming from that ID would skip the
      // `healed` event.
      { event: { id: election }, resume: fault },
      { event: { id: healed } },
    ]);
    const { events } = await world.observer.past(0, true);
    expect(events.map(({ kind }) => kind)).toEqual(['fault', 'election', 'healed']);
  });

  it('resumes after the last event ID that a watcher received', async () => {
    const world = new World();
    world.elect('n1');
    world.observer.tell({ kind: 'rollout', text: 'other code' });
    const { id } = world.observer.log.all[0]!;
    world.observer.tell({ kind: 'order', node: 'n2', action: 'stop' });
    world.heard.length = 0;

    (await world.watch(id))();
    expect(world.heard.splice(0)).toEqual(['status healthy', 'order', 'n1 after null']);

    // An ID from an earlier run of the cluster is reported as missed events. Such an ID can also be
    // too high, if the clock was set back since.
    for (const unknown of [id - 5, id + 5_000]) {
      world.heard.length = 0;
      (await world.watch(unknown))();
      expect(world.heard).toEqual([
        'status healthy',
        'missed',
        'rollout',
        'order',
        'n1 after null',
      ]);
    }
  });

  it('does not report nodes that stop and start during a cluster change', async () => {
    const world = new World();
    const leave = await world.watch();
    world.isChanging = true;
    world.down.add('n3');
    await world.clock.advance(1_000);
    world.isChanging = false;
    world.down.delete('n3');
    await world.clock.advance(1_000);
    expect(world.heard.filter((one) => one.startsWith('n3'))).toEqual([]);

    world.down.add('n3');
    await world.clock.advance(1_000);
    expect(world.heard).toContain('n3 stopped');
    leave();
  });

  it('includes a just-finished election in a query while a watcher is active', async () => {
    const world = new World();
    world.elect('n1');
    const leave = await world.watch();
    await world.clock.advance(10);
    world.elect('n2');

    const { events } = await world.observer.past(0, true);
    leave();
    expect(events.map((event) => event.kind === 'election' && event.leader)).toEqual(['n1', 'n2']);
  });

  it('does not duplicate node commands that ran while nothing was polling', async () => {
    const world = new World();
    world.elect('n1');
    world.observer.tell({ kind: 'order', node: 'n3', action: 'stop' });
    world.down.add('n3');
    await world.observer.past(0, true);
    world.observer.tell({ kind: 'order', node: 'n3', action: 'start' });
    world.down.delete('n3');
    await world.clock.advance(600_000);

    const { events } = await world.observer.past(0, true);
    expect(events.map(({ kind }) => kind)).toEqual(['order', 'election', 'order']);
  });

  it('does not let a stale poll overwrite a newer one', async () => {
    const world = new World();
    world.elect('n1');
    await world.observer.past(0, true);
    const release = world.hold();
    const old = world.observer.past(0, true);
    await world.clock.advance(0);
    world.down.add('n3');
    const next = world.observer.past(0, true);
    await world.clock.advance(0);
    release();
    await Promise.all([old, next]);

    const told = world.observer.log.all.flatMap((event) =>
      event.kind === 'node' ? [`${event.node} ${event.state}`] : [],
    );
    expect(told).toEqual(['n3 stopped']);
  });
});
