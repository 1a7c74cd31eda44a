// A controller on the in-memory runtime, with three members and a worker that runs no etcd. Each
// node has two units that faults can kill and pause.
import { seededPrng } from '@corral/kit';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { Controller } from '../../src/daemon/controller/controller.js';
import type { ClusterEventData } from '../../src/model/events/events.js';
import type { ClusterPlan } from '../../src/model/plan/cluster-plan.js';
import type { UnitFaultControl, UnitTarget } from '../../src/model/runtime/unit-faults.js';
import { MemoryRuntime } from './memory-runtime.js';
import type { MemoryNode } from './memory-runtime.js';
import { testPlan } from './plan.js';

export const unitNames = ['a.service', 'b.service'] as const;

const basePlan = testPlan({
  central: 3,
  workers: 1,
  cloudConfigs: { worker: { file: 'worker.yaml', text: '#cloud-config\nhostname: w1\n' } },
});

/** A killed unit is running again at once, as with Restart=always. */
class MemoryUnits implements UnitFaultControl {
  readonly paused = new Set<string>();
  /** The paused units that have since been stopped or restarted on the node. */
  readonly ended = new Set<string>();

  listTargets(): Promise<readonly UnitTarget[]> {
    const targets = unitNames.map((name) => ({
      name,
      containers: [],
      unknownContainers: [],
      kill: () => this.resume(name),
      pause: () => Promise.resolve(void this.paused.add(name)),
    }));
    return Promise.resolve(targets);
  }

  hasEnded(unit: string): Promise<boolean> {
    return Promise.resolve(this.ended.has(unit) || !this.paused.has(unit));
  }

  resume(unit: string): Promise<void> {
    this.paused.delete(unit);
    this.ended.delete(unit);
    return Promise.resolve();
  }
}

export type FaultFixture = Awaited<ReturnType<typeof createFaultFixture>>;

export async function createFaultFixture(overrides: Partial<ClusterPlan> = {}) {
  const [runtime, clock, log] = [new MemoryRuntime(), new ManualClock(), new RecordingLog()];
  const plan = { ...basePlan, ...overrides };
  Object.assign(runtime, { kind: plan.runtime });
  const events: ClusterEventData[] = [];
  const startedAt = clock.wallTime();
  /** In milliseconds since the fixture was created. */
  const eventTimes: number[] = [];
  const controller = new Controller({
    plan,
    runtime,
    writePlan: () => undefined,
    recordEvent(event, at = clock.wallTime()) {
      events.push(event);
      eventTimes.push(at - startedAt);
    },
    clock,
    prng: seededPrng(1),
    logger: log,
  });
  const nodes = new Map([...runtime.nodes].map(([name, node]) => [name, withUnits(node)]));
  for (const node of nodes.values()) await node.start();
  await runtime.discovery.start();
  return {
    runtime,
    clock,
    log,
    plan,
    events,
    eventTimes,
    controller,
    faults: controller.faults,
    node: (name: string) => nodes.get(name)!,
    states: () => [...nodes.values()].map(({ state }) => state).join(' '),
    listSpecs: () => controller.faults.list().map(({ spec }) => spec),
  };
}

/** The units of a node end when the node goes down. */
function withUnits(node: MemoryNode): MemoryNode & { readonly unitFaults: MemoryUnits } {
  const unitFaults = new MemoryUnits();
  const [kill, stop] = [node.kill.bind(node), node.stop.bind(node)];
  const endUnits = (): void => unitFaults.paused.clear();
  return Object.assign(node, {
    unitFaults,
    kill: () => kill().finally(endUnits),
    stop: () => stop().finally(endUnits),
  });
}
