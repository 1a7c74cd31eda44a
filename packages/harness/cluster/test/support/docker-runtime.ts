// Starts a Docker runtime inside the test's process, with its own CORRAL_HOME and network.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Engine } from '@corral/images/engine';
import { systemClock } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import { chooseDockerPlan } from '../../src/nodes/docker/choose-plan.js';
import { toClusterKey } from '../../src/nodes/docker/engine/labels.js';
import { DockerRuntime } from '../../src/nodes/docker/runtime.js';
import { ClusterState } from '../../src/model/state/cluster-state.js';
import type { ClusterPlan, ClusterSpec } from '../../src/model/plan/cluster-plan.js';

export type StartedDockerRuntime = AsyncDisposable & {
  readonly runtime: DockerRuntime;
  readonly plan: ClusterPlan;
  readonly state: ClusterState;
};

/** Starts the runtime and its discovery service, but no nodes. */
export async function startDockerRuntime(
  engine: Engine,
  spec: ClusterSpec,
): Promise<StartedDockerRuntime> {
  const home = mkdtempSync(join(tmpdir(), 'corral-runtime-'));
  const { plan } = await chooseDockerPlan(engine, home, { ...spec, runtime: 'docker' }, []);
  const state = new ClusterState(home, spec.name);
  state.writePlan(plan);
  const runtime = new DockerRuntime({
    engine,
    key: toClusterKey(state),
    plan,
    clusterDir: state.dir,
    isNew: true,
    clock: systemClock,
    logger: new RecordingLog(),
  });
  const close = async (): Promise<void> => {
    await runtime.close(true);
    rmSync(home, { recursive: true, force: true });
  };
  try {
    await runtime.discovery.start();
    await runtime.setPlan(plan);
  } catch (error) {
    await close();
    throw error;
  }
  return { runtime, plan, state, [Symbol.asyncDispose]: close };
}
