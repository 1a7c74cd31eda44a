// A `Cluster` whose daemon is a controller on the in-memory runtime, and whose leader is n2.
import { mkdirSync } from 'node:fs';
import { onTestFinished, vi } from 'vitest';
import { Cluster } from '../../src/client/cluster.js';
import { DaemonClient } from '../../src/client/daemon-client.js';
import { dispatchCall } from '../../src/daemon/rpc/calls.js';
import type { CallHandlers } from '../../src/daemon/rpc/calls.js';
import type { ClusterPlan } from '../../src/model/plan/cluster-plan.js';
import { ClusterState } from '../../src/model/state/cluster-state.js';
import { stoppedStatus } from '../../src/model/status/status.js';
import { createFaultFixture } from './fault-fixture.js';
import { createTempDir } from './temp-dir.js';

export async function createMemoryCluster(overrides: Partial<ClusterPlan> = {}) {
  const fixture = await createFaultFixture(overrides);
  const { controller, plan } = fixture;
  const home = createTempDir();
  const state = new ClusterState(home, plan.name);
  mkdirSync(state.dir, { recursive: true });
  state.writePlan(plan);
  const stopped = stoppedStatus(plan);
  const status: CallHandlers['status'] = () => ({
    ...stopped,
    state: 'healthy',
    leader: 'n2',
    nodes: stopped.nodes.map((node) => ({ ...node, state: fixture.node(node.name).state })),
  });
  const handlers: Partial<CallHandlers> = {
    status,
    events: () => ({ events: [], isWhole: true, healings: [], centralNodes: [] }),
    faults: () => controller.faults.list(),
    inject: ({ spec, forMs }) => controller.inject(spec, forMs),
    heal: (target, context) => controller.heal(target).then(() => status({}, context)),
  };
  const context = {
    emit: () => true,
    onRead: () => undefined,
    signal: new AbortController().signal,
  };
  vi.spyOn(DaemonClient.prototype, 'isListening').mockResolvedValue(true);
  vi.spyOn(DaemonClient.prototype, 'call').mockImplementation((call, params) => {
    const json = JSON.parse(JSON.stringify(params)) as Record<string, unknown>;
    return dispatchCall(handlers as CallHandlers, call, json, context);
  });
  const warnings: string[] = [];
  vi.spyOn(process.stderr, 'write').mockImplementation((text) => warnings.push(String(text)) > 0);
  onTestFinished(() => void vi.restoreAllMocks());
  return { ...fixture, home, warnings, cluster: new Cluster(home, plan.name) };
}

/** Calls a method with arguments that its types forbid, as a test without a type check can. */
export async function callUnchecked(
  target: object,
  method: string,
  ...args: readonly unknown[]
): Promise<unknown> {
  const call = Reflect.get(target, method) as (...args: readonly unknown[]) => unknown;
  return await call.apply(target, [...args]);
}
