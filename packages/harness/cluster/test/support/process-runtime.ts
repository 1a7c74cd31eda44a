// Starts a process runtime inside the test's own process, with a running discovery service and its
// own CORRAL_HOME.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { seededPrng, systemClock } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import type { ClusterPlan, ClusterSpec } from '../../src/model/plan/cluster-plan.js';
import { createProvider } from '../../src/nodes/choose-runtime.js';
import { findInstallation } from '../../src/model/installation/installation.js';
import { ProcessRuntime } from '../../src/nodes/process/runtime.js';
import { ClusterState } from '../../src/model/state/cluster-state.js';
import { BareRuntime } from '../../src/nodes/bare/runtime.js';

let runtimeCount = 0;

export type StartedRuntime = {
  readonly runtime: ProcessRuntime;
  readonly plan: ClusterPlan;
  readonly log: RecordingLog;
  /** Closes the runtime and removes its home. Stop all nodes first. */
  readonly close: () => Promise<void>;
};

export async function startProcessRuntime(
  label: string,
  spec: Omit<ClusterSpec, 'name'>,
): Promise<StartedRuntime> {
  const home = mkdtempSync(join(tmpdir(), `corral-${label}-`));
  runtimeCount += 1;
  const name = `${label}-${process.pid}-${runtimeCount}`;
  const { plan } = await createProvider(spec).choose(home, { ...spec, name });
  const state = new ClusterState(home, name);
  state.writePlan(plan);
  const log = new RecordingLog();
  const options = {
    state,
    plan,
    clock: systemClock,
    prng: seededPrng(runtimeCount),
    logger: log,
    pid: process.pid,
    nodeBinary: process.execPath,
    hostPath: '/usr/bin:/bin',
    programs: findInstallation().programs,
    programsFingerprint: () => '',
    storeBuildId: () => undefined,
  };
  const runtime =
    plan.portBlock === undefined
      ? new ProcessRuntime(options)
      : new BareRuntime(options, plan.portBlock);
  await runtime.discovery.start();
  const close = async (): Promise<void> => {
    await runtime.close();
    rmSync(home, { recursive: true, force: true });
  };
  return { runtime, plan, log, close };
}
