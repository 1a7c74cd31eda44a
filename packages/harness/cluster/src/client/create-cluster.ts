// Validates the spec of a new cluster, creates its state directory, and boots it.
import { mkdirSync } from 'node:fs';
import { identifyProcess } from '@corral/kit';
import { startDaemon } from '../daemon/start-daemon.js';
import type { ClusterSpec, PlanWarning } from '../model/plan/cluster-plan.js';
import { parsePublishRule } from '../model/plan/rule-syntax.js';
import { checkSpec } from '../model/planner/check-spec.js';
import { clusterExistsError } from '../model/planner/differences.js';
import { checkPlan, preparePlan } from '../model/planner/prepare-plan.js';
import { suggestUp } from '../model/planner/up-command.js';
import type { UpOptions } from '../model/planner/up-options.js';
import { ClusterState } from '../model/state/cluster-state.js';
import { checkHome } from '../model/state/directory-errors.js';
import { adjustRemediesAfterRollback } from '../model/status/boot-errors.js';
import { explainFullDisk } from '../model/status/disk-check.js';
import { createProvider, withDefaultRuntime } from '../nodes/choose-runtime.js';
import { requireLocalPorts, requirePublishedPorts } from '../nodes/host/local-port.js';
import { DaemonClient, waitForPreviousDaemon } from './daemon-client.js';
import { DataImport } from './data-import.js';
import { installPrograms, withValidators } from './dev/cluster-code.js';
import { withProjectIdentity } from '../model/cluster-file/project-identity.js';

/** Resolves after a test write has succeeded. Throws ClusterError. */
export async function createCluster(options: UpOptions): Promise<void> {
  const { home, signal, pull, keepOnFailure = false, onProgress = () => undefined } = options;
  const spec = await withValidators(withDefaultRuntime(options.spec));
  checkHome(home);
  mkdirSync(home, { recursive: true, mode: 0o700 });
  const state = new ClusterState(home, spec.name);
  const daemon = new DaemonClient(state);
  state.rejectForeignDir('create');
  if (state.exists)
    throw clusterExistsError(spec, state.readPlan(), await daemon.isClusterRunning());
  await waitForPreviousDaemon(state);
  await checkPorts(state, spec);
  const data = await DataImport.read(spec, onProgress);
  const provider = createProvider(spec, options.environment);
  try {
    const plan = withProjectIdentity(
      await preparePlan(provider, { home, spec, onProgress, signal, pull }),
    );
    const owner = options.isTemporary === true ? identifyProcess(process.pid) : undefined;
    if (!state.createPlan(data?.plan(plan, state) ?? plan, process.pid, owner)) {
      state.rejectForeignDir('create');
      throw clusterExistsError(spec, state.readPlan(), await daemon.isClusterRunning());
    }
    try {
      await data?.copyTo(state);
      if (spec.devCodeDir !== undefined) installPrograms(spec.devCodeDir, state, plan);
    } catch (error) {
      state.remove();
      throw error;
    }
    await startDaemon(state, 'up');
  } catch (error) {
    throw explainFullDisk(error, state.dir);
  } finally {
    provider.release?.();
  }
  try {
    await daemon.boot(onProgress, signal, keepOnFailure);
  } catch (error) {
    // The daemon exits after a failed boot. Wait for the exit, so that the next `up` with this
    // name does not connect to the old daemon. If waiting fails, still report the boot error.
    await daemon.waitForExit().catch(() => undefined);
    const explained = explainFullDisk(error, state.dir);
    if (keepOnFailure) throw explained;
    const retry = (suffix: string) => suggestUp(spec, { extraArgs: ['--keep-on-failure'], suffix });
    // `corral up` cannot boot a bare cluster.
    throw adjustRemediesAfterRollback(explained, spec.isBare === true ? undefined : retry);
  }
}

/** Runs the checks of `createCluster`, and returns the warnings. Throws ClusterError. See `checkPlan`. */
export async function checkNewCluster({
  home,
  spec,
  environment,
}: UpOptions): Promise<readonly PlanWarning[]> {
  checkHome(home);
  const state = new ClusterState(home, spec.name);
  state.rejectForeignDir('create');
  await checkPorts(state, spec);
  await DataImport.read(spec);
  const fullSpec = await withValidators(withDefaultRuntime(spec));
  const provider = createProvider(fullSpec, environment);
  return checkPlan(provider, home, fullSpec).finally(() => provider.release?.());
}

/** Throws ClusterError if a port in `spec` is in use, unless the cluster itself holds it. */
export async function checkPorts(state: ClusterState, spec: ClusterSpec): Promise<void> {
  if (spec.ports === undefined && spec.publish === undefined) return;
  if (spec.ports !== undefined) checkSpec({ ...spec, set: undefined });
  const hostPorts = (spec.publish ?? []).flatMap((text) => parsePublishRule(text).hostPort ?? []);
  const isRunning = state.exists && (await new DaemonClient(state).isClusterRunning());
  const { ports = [], publishedPorts = [] } = isRunning ? state.readPlan() : {};
  const isNew = (port: number): boolean =>
    !ports.includes(port) && !publishedPorts.some(({ hostPort }) => hostPort === port);
  await requireLocalPorts(spec.ports?.filter(isNew));
  await requirePublishedPorts(hostPorts.filter(isNew));
}
