// Validates the spec of a new cluster, creates its state directory, and boots it.
import { realpathSync } from 'node:fs';
import { ClusterError, identifyProcess, makeDirs, tryOrUndefined } from '@corral/kit';
import { startDaemon } from '../daemon/start-daemon.js';
import type { ClusterSpec, PlanWarning } from '../model/plan/cluster-plan.js';
import { parsePublishRule } from '../model/plan/rule-syntax.js';
import { checkSpec } from '../model/planner/check-spec.js';
import { clusterExistsError } from '../model/planner/differences.js';
import { checkPlan, preparePlan } from '../model/planner/prepare-plan.js';
import type { PlanOptions } from '../model/planner/prepare-plan.js';
import { suggestUp } from '../model/planner/up-command.js';
import type { Progress, UpOptions } from '../model/planner/up-options.js';
import { findTakenAddresses } from '../model/runtime/taken-addresses.js';
import type { TakenAddresses } from '../model/runtime/taken-addresses.js';
import { ClusterState, readPlans } from '../model/state/cluster-state.js';
import { checkHome } from '../model/state/directory-errors.js';
import { adjustRemediesAfterRollback } from '../model/status/boot-errors.js';
import { explainFullDisk } from '../model/status/disk-check.js';
import { createProvider, withDefaultRuntime } from '../nodes/choose-runtime.js';
import { requireLocalPorts, requirePublishedPorts } from '../nodes/host/local-port.js';
import { DaemonClient, waitForPreviousDaemon } from './daemon-client.js';
import { withComposeProject } from './resolve-spec.js';
import { DataImport } from './data-import.js';
import { installPrograms, withValidators } from './dev/cluster-code.js';
import { withProjectIdentity } from '../model/cluster-file/project-identity.js';
import { findListenerOwner } from '../nodes/host/socket-owner.js';
import { checkReplacements } from '../model/installation/replacement-code.js';

/** Limits the plans of one boot, because an engine may refuse every subnet for a reason that lasts. */
const attemptsMax = 10;

/** Creates a new cluster and boots it. Resolves after a test write has succeeded. Throws ClusterError. */
export async function createCluster(options: UpOptions): Promise<void> {
  const { home, onProgress = () => undefined } = options;
  const spec = await withValidators(
    withDefaultRuntime(await withComposeProject(options.spec, options)),
  );
  if (typeof home !== 'string')
    throw new ClusterError(
      'E_CONFIG',
      'Cluster.up needs home, the directory in which clusters are stored',
    );
  checkHome(home);
  makeDirs(home, 0o700);
  const state = new ClusterState(home, spec.name);
  const daemon = new DaemonClient(state);
  state.rejectForeignDir('create');
  if (state.exists)
    throw clusterExistsError(spec, state.readPlan(), await daemon.isClusterRunning());
  await waitForPreviousDaemon(state);
  checkReplacements(spec.replace);
  await checkPorts(home, spec);
  const data = await DataImport.read(spec, onProgress);
  const report = skipRepeatedWarnings(onProgress);
  const taken: TakenAddresses[] = [];
  for (;;) {
    const isFirst = taken.length === 0;
    const onPlanProgress = (progress: Progress): void => {
      if (isFirst || progress.kind === 'warning') report(progress);
    };
    await startNewDaemon(state, { ...options, spec, taken, onProgress: onPlanProgress }, data);
    try {
      await bootNewCluster(state, { ...options, spec });
      return;
    } catch (error) {
      const addresses = findTakenAddresses(error);
      if (addresses === undefined) throw error;
      taken.push(addresses);
      if (taken.length === attemptsMax) throw error;
    }
  }
}

function skipRepeatedWarnings(onProgress: (progress: Progress) => void): typeof onProgress {
  const texts = new Set<string>();
  return (progress) => {
    if (progress.kind === 'warning') {
      if (texts.has(progress.text)) return;
      texts.add(progress.text);
    }
    onProgress(progress);
  };
}

/** Chooses the cluster's plan, creates its state directory, and starts its daemon. Throws ClusterError. */
async function startNewDaemon(
  state: ClusterState,
  options: PlanOptions,
  data: DataImport | undefined,
): Promise<void> {
  const { spec } = options;
  const provider = createProvider(spec, options.environment);
  try {
    const plan = withProjectIdentity({
      ...(await preparePlan(provider, options)),
      bootDir: tryOrUndefined(() => realpathSync(options.bootDir ?? '.')),
    });
    const owner = options.isTemporary === true ? identifyProcess(process.pid) : undefined;
    if (!state.createPlan(data?.plan(plan, state) ?? plan, process.pid, owner)) {
      state.rejectForeignDir('create');
      const isRunning = await new DaemonClient(state).isClusterRunning();
      throw clusterExistsError(spec, state.readPlan(), isRunning);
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
}

async function bootNewCluster(
  state: ClusterState,
  { spec, signal, keepOnFailure = false, onProgress = () => undefined }: UpOptions,
): Promise<void> {
  const daemon = new DaemonClient(state);
  try {
    await daemon.boot(onProgress, signal, keepOnFailure);
  } catch (error) {
    // The daemon exits after a failed boot. Wait for the exit, so that the next `up` with this
    // name does not connect to the old daemon. If waiting fails, still report the boot error.
    await daemon.waitForExit().catch(() => undefined);
    const explained = explainFullDisk(error, state.dir);
    if (keepOnFailure) throw explained;
    const retry = (suffix: string) => suggestUp(spec, { extraArgs: ['--keep-on-failure'], suffix });
    // Suggest no retry command for a bare cluster, because `corral up` cannot boot one.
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
  checkReplacements(spec.replace);
  await checkPorts(home, spec);
  await DataImport.read(spec);
  const fullSpec = await withValidators(withDefaultRuntime(spec));
  const provider = createProvider(fullSpec, environment);
  return checkPlan(provider, home, fullSpec).finally(() => provider.release?.());
}

/** Throws ClusterError if a port in `spec` is in use, unless the cluster itself holds it. */
export async function checkPorts(home: string, spec: ClusterSpec): Promise<void> {
  if (spec.ports === undefined && spec.publish === undefined) return;
  if (spec.ports !== undefined) checkSpec({ ...spec, set: undefined });
  const hostPorts = (spec.publish ?? []).flatMap((text) => parsePublishRule(text).hostPort ?? []);
  const uncheckedPorts = new Set([...(spec.ports ?? []), ...hostPorts]);
  for (const { name, ports = [], publishedPorts = [] } of readPlans(home)) {
    const heldPorts = [...ports, ...publishedPorts.map(({ hostPort }) => hostPort)].filter((port) =>
      uncheckedPorts.has(port),
    );
    const [port] = heldPorts;
    if (port === undefined || !(await new DaemonClient(new ClusterState(home, name)).isListening()))
      continue;
    if (name !== spec.name) {
      throw new ClusterError(
        'E_PORT_TAKEN',
        `localhost port ${port} is in use by the cluster "${name}"`,
        {
          details: { port, pid: findListenerOwner('127.0.0.1', port)?.pid, cluster: name },
          remedies: [
            `stop that cluster, which keeps its data: corral stop ${name}`,
            'use another port, or publish without a host port to get a free one',
          ],
        },
      );
    }
    for (const ownPort of heldPorts) uncheckedPorts.delete(ownPort);
  }
  await requireLocalPorts(spec.ports?.filter((port) => uncheckedPorts.has(port)));
  await requirePublishedPorts(hostPorts.filter((port) => uncheckedPorts.has(port))).catch(
    (error: unknown) => {
      if (spec.compose === undefined || !(error instanceof ClusterError)) throw error;
      throw error.withRemedies([
        'stop the project if it also runs under Compose',
        'change the host port in the Compose file',
      ]);
    },
  );
}
