// The entry point of the daemon, a detached process whose first argument is the cluster's state
// directory. It binds the control socket, which also serves as the cluster's lock, and boots the
// cluster on request. If the caller disconnects before the boot has been verified, the boot is
// rolled back.
import { readFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import {
  ClusterError,
  RunProcesses,
  errorFields,
  errorMessage,
  isAlive,
  isOutOfDescriptors,
  isRunning,
  jsonLogger,
  prependToSearchPath,
  randomPrng,
  streamLogWriter,
  systemClock,
  tryOrUndefined,
} from '@corral/kit';
import type { Call, CallContext, ProcessIdentity } from '@corral/kit';
import { findTakenAddresses } from '../model/runtime/taken-addresses.js';
import { capabilitiesOf } from '../model/runtime/capabilities.js';
import { Controller } from './controller/controller.js';
import {
  changeCode,
  changeSettings,
  changeSystem,
  createRolloutEnvironment,
} from './controller/rollouts.js';
import { addNode, removeNode } from './controller/scaling.js';
import { needsRepair } from './controller/node-damage.js';
import { findComponent, selectDeployedComponents } from '../model/installation/components.js';
import { ExitLog } from './exit-log.js';
import type { ExitCause } from './exit-log.js';
import { LogLimiter } from './log-limiter.js';
import { ClusterState } from '../model/state/cluster-state.js';
import { dispatchCall, parseCallName } from './rpc/calls.js';
import type { CallHandlers } from './rpc/calls.js';
import { serveControlSocket } from './rpc/control-socket.js';
import { recordDaemonPaths } from './rpc/daemon-paths.js';
import type { Warn } from '../model/runtime/stop-node.js';
import { findInstallation, installationFingerprint } from '../model/installation/installation.js';
import { hashStoreCode } from '../model/installation/store-code.js';
import { toClusterKey } from '../nodes/docker/engine/labels.js';
import { readReservedPorts } from '../nodes/host/reserved-ports.js';
import { StatusMonitor } from './monitor/monitor.js';
import { engineVariables } from '../model/plan/cluster-plan.js';
import type { NodeRuntime } from '../model/runtime/runtime.js';
import { listenForDashboard } from './dashboard-listener.js';
import { httpProbe } from '../model/store-adapters/http-probe.js';
import { withoutNodeRemedies } from '../model/status/stopped-remedies.js';
import { SharedBoot } from './rpc/shared-boot.js';
import { DirChanges } from './dir-changes.js';
import { markTemporaryServer } from '../nodes/host/host-etcd.js';
import { listHostPorts } from '../nodes/host/host-etcd-units.js';

const [stateDir = '', mode = 'up', bootRequestTimeoutMs = '10000'] = process.argv.slice(2);
const logger = jsonLogger({ clock: systemClock, write: streamLogWriter(process.stderr) });
const exitLog = new ExitLog(logger, (code) => process.exit(code));
const home = dirname(dirname(stateDir));
const state = new ClusterState(home, basename(stateDir));
const prng = randomPrng();
const plan = state.readPlan();
const { owner } = state;
const dependencies = { plan, clock: systemClock, prng, logger };
/** Assigned in `main`, before any call is accepted. */
let controller: Controller;
let logLimiter: LogLimiter | undefined;
const monitor = new StatusMonitor({
  clock: systemClock,
  logger,
  since: mode === 'adopt' ? 0 : systemClock.wallTime(),
  source: {
    status: (options) => controller.nodes.status(options),
    faults: () => controller.faults.list(),
    isChanging: () =>
      bootCallerSignal !== undefined ||
      shutdownPromise !== undefined ||
      controller.changes.isChanging,
    isInjecting: (node) => controller.faults.isInjecting(node),
    logLines: async (node, count) => controller.nodes.getHandle(node).lastLogLines(count),
    metrics: async (url) => (await httpProbe(`${url}/metrics`))?.body,
  },
});
const isNew = mode !== 'start';
/** Whether a failed boot leaves the cluster on disk, stopped, instead of removing it. */
let keepOnFailure = !isNew;
const hasBooted = mode !== 'up' && state.isVerified;
/**
 * Set if the boot failed, but left the nodes running so that the user can repair them. Only the command that
 * requested the boot gets this error. Later commands check the cluster again.
 */
let repairableError: ClusterError | undefined;
let shutdownPromise: Promise<void> | undefined;
/** The abort signal of the command whose boot is in progress. */
let bootCallerSignal: AbortSignal | undefined;
/** Incoming calls wait for `ready`, until the daemon has adopted any nodes that a previous daemon left running. */
const ready: PromiseWithResolvers<void> = Promise.withResolvers();
const boot = new SharedBoot(async (context) => {
  bootCallerSignal = context.signal;
  try {
    if (mode === 'up') await controller.claimAddresses(context.signal);
    await controller.boot((event) => context.emit(event), context.signal);
    context.signal.throwIfAborted();
    state.markVerified();
    bootCallerSignal = undefined;
  } catch (error) {
    if (hasBooted && !context.signal.aborted && needsRepair(error)) {
      repairableError = error;
      bootCallerSignal = undefined;
      return;
    }
    // Do not shut down adopted nodes, which were running before this daemon started.
    if (mode === 'adopt') throw error;
    // Such a cluster could not start on its addresses, and has run nothing that could be inspected.
    if (isNew && findTakenAddresses(error) !== undefined) keepOnFailure = false;
    if (keepOnFailure && isNew) state.markKept();
    const reason = `the boot failed: ${errorMessage(error)}`;
    await shutDown({ reason, level: 'warn' }, !keepOnFailure, false);
    throw withoutNodeRemedies(error);
  }
});

// A node's files and units get systemd's default umask, not the user's. The cluster's directory keeps them private.
process.umask(0o022);

async function createProcessRuntime(): Promise<NodeRuntime> {
  const { ProcessRuntime } = await import('../nodes/process/runtime.js');
  const { lockClusterNumber } = await import('../nodes/process/number-lock.js');
  // Reserve the cluster number, which determines the nodes' addresses. If another cluster has taken
  // it since the last start, the nodes fail to start and report the port conflict.
  if (plan.portBlock === undefined) await lockClusterNumber(plan.number, 'keeper');
  const installation = findInstallation();
  const { commands, programs } = installation;
  const path = process.env['PATH'] ?? '/usr/local/bin:/usr/bin:/bin';
  const options = {
    ...dependencies,
    state,
    pid: process.pid,
    nodeBinary: process.execPath,
    hostPath: prependToSearchPath([commands ?? ''], path),
    programs,
    programsFingerprint: () => installationFingerprint(installation),
    storeBuildId: () => hashStoreCode(installation),
  };
  if (plan.portBlock === undefined) return new ProcessRuntime(options);
  const { BareRuntime } = await import('../nodes/bare/runtime.js');
  return new BareRuntime(options, plan.portBlock);
}

async function createDockerRuntime(): Promise<NodeRuntime> {
  const { DockerRuntime } = await import('../nodes/docker/runtime.js');
  const { connectEngine } = await import('@corral/images/engine');
  const engine = await connectEngine(engineVariables(plan) ?? process.env);
  const isNew = mode === 'up' || !state.isVerified;
  return new DockerRuntime({
    ...dependencies,
    engine,
    key: toClusterKey(state),
    clusterDir: stateDir,
    isNew,
  });
}

/**
 * Shuts down the cluster and then this process. Concurrent calls share one shutdown. With `remove`,
 * the cluster is also deleted.
 */
function shutDown(cause: ExitCause, remove: boolean, orderly: boolean, warn?: Warn): Promise<void> {
  // If a forced shutdown is requested during a graceful one, kill all nodes to cut it short. A cluster that
  // is being deleted has no data to save.
  if (shutdownPromise !== undefined && !orderly) void controller.killAll().catch(() => undefined);
  shutdownPromise ??= (async () => {
    await controller.shutdown({ orderly, remove }, warn);
    if (remove) state.remove();
    logLimiter?.close();
    systemClock.setTimer(20, () => exitLog.exit(cause));
  })();
  // Allow a failed shutdown to be retried.
  shutdownPromise.catch(() => {
    shutdownPromise = undefined;
  });
  return shutdownPromise;
}

/** Whether the daemon is shutting down, or is about to because the command that started it was killed. */
function isShuttingDown(): boolean {
  if (shutdownPromise !== undefined || bootCallerSignal?.aborted === true) return true;
  return mode === 'up' && !boot.isRequested && !isAlive(state.creatorPid);
}

/**
 * The PIDs of processes that requested the status, and so learned the members' direct URLs.
 * `hasClients` counts them as possible clients. It only needs one PID besides its caller's, so two
 * are kept.
 */
const statusCallers = new Set<number | undefined>();

const handlers: CallHandlers = {
  undoing: isShuttingDown,
  async boot(params, context) {
    const wasRequested = boot.isRequested;
    if (!wasRequested) keepOnFailure ||= params.keep;
    await boot.run(context);
    if (wasRequested) await controller.startDownNodes(context.emit, context.signal);
    else if (repairableError !== undefined) throw repairableError;
    return true;
  },
  status: ({ units = true, asTold = false, fresh = false, caller }) => {
    if (statusCallers.size < 2) statusCallers.add(caller);
    return controller.nodes.status({ units, asTold, fresh });
  },
  hasClients: ({ caller }) =>
    [...statusCallers].some((pid) => pid !== caller) || controller.hasClients(),
  async watch(params, context) {
    await monitor.watch(params, (update) => context.emit(update), context.signal);
    return undefined;
  },
  events: async ({ after = 0, elections = false }) => ({
    ...(await monitor.history(after, elections)),
    healings: controller.healings.list(),
    centralNodes: controller.nodes.plan.nodes
      .filter(({ role }) => role === 'central')
      .map(({ name }) => name),
  }),
  async act({ node, action }, context) {
    monitor.record({ kind: 'order', node, action });
    await controller.lifecycle.act(node, action, warningEmitter(context));
    return controller.nodes.status();
  },
  inject: ({ spec, forMs, allowMisses }) => controller.inject(spec, forMs, { allowMisses }),
  async checkFault({ spec }) {
    await controller.faults.check(spec);
    return undefined;
  },
  faults: () => controller.faults.list(),
  async heal(target) {
    await controller.heal(target);
    return controller.nodes.status();
  },
  async reset({ user }, { signal }) {
    const spared = await controller.reset(signal, user);
    return { ...(await controller.nodes.status()), ...(spared.length > 0 && { spared }) };
  },
  async watchRequests() {
    await controller.requestFaults.watch();
    return undefined;
  },
  failNext: (spec) => controller.requestFaults.add(spec),
  nextFailure: ({ id, waitMs }, { signal }) =>
    controller.requestFaults.getStatus(id, waitMs, signal),
  async forgetFailures() {
    await controller.requestFaults.cancelPending();
    return undefined;
  },
  addNode: ({ role, user, nodeFile }, context) =>
    addNode(controller, role, context.signal, user, { nodeFile, warn: warningEmitter(context) }),
  async removeNode({ node, user }, context) {
    await removeNode(controller, node, warningEmitter(context), user);
    return controller.nodes.status();
  },
  dev({ component, isReplacement, codeFile, nodes, ...options }, context) {
    const text = codeFile === undefined ? undefined : readFileSync(codeFile, 'utf8');
    const replace = isReplacement ? controller.nodes.plan.replace : undefined;
    const [deployed = findComponent(component)] = selectDeployedComponents(component, replace);
    const request = { component: deployed, text, names: nodes, ...options };
    return changeCode(controller, request, withRolloutEvent(`new code for ${component}`, context));
  },
  async set({ settings }, context) {
    await changeSettings(
      controller,
      Object.entries(settings),
      withRolloutEvent('new settings', context),
    );
    return undefined;
  },
  async addRules(rules) {
    await controller.addRules(rules);
    return undefined;
  },
  upgrade: (request, context) =>
    changeSystem(controller, request, withRolloutEvent('a system upgrade', context)),
  upgradePlan: ({ system }, context) =>
    controller.upgrades.plan(
      system,
      controller.nodes.plan,
      createRolloutEnvironment(controller, context),
    ),
  upgradeProgress: () => controller.upgrades.current,
  async idle() {
    await controller.changes.idle();
    return undefined;
  },
  async shutdown({ remove, orderly }, context) {
    const reason = `a command ${remove ? 'removed' : 'stopped'} the cluster`;
    await shutDown({ reason, level: 'info' }, remove, orderly, warningEmitter(context));
    return true;
  },
};

function warningEmitter({ emit }: CallContext): Warn {
  return (text) => void emit({ kind: 'warning', text });
}

/**
 * Wraps `context`, so that its first progress report also records a rollout event. A rejected rollout reports
 * no progress, and so leaves no event.
 */
function withRolloutEvent(text: string, context: CallContext): CallContext {
  let isRecorded = false;
  return {
    ...context,
    emit(event) {
      if (!isRecorded) monitor.record({ kind: 'rollout', text });
      isRecorded = true;
      return context.emit(event);
    },
  };
}

async function handleCall({ method, params }: Call, context: CallContext): Promise<unknown> {
  const call = parseCallName(method);
  if (call !== 'undoing') {
    if (shutdownPromise !== undefined && !['status', 'faults', 'shutdown'].includes(call)) {
      throw new ClusterError('E_KEEPER_GONE', 'the cluster is shutting down', {
        remedies: [`corral start ${state.name}  # starts it again`],
      });
    }
    await ready.promise;
  }
  return dispatchCall(handlers, call, params, context).catch((error: unknown) => {
    // Log the stack trace, because the caller only receives the error's message.
    const fields = errorFields(error);
    if (fields.stack !== undefined && !context.signal.aborted)
      logger.error('a call failed', { call, ...fields });
    throw error;
  });
}

/**
 * Starts listening on the dashboard's port. Errors are only logged, because the cluster works without a
 * dashboard.
 */
async function openDashboard(): Promise<void> {
  const command = [process.execPath, findInstallation().page, home, state.name] as const;
  const options = { dir: stateDir, command, environment: process.env, logger };
  await listenForDashboard(options).catch((error: unknown) => {
    logger.error('cannot serve the dashboard', { error: errorMessage(error) });
  });
}

/** Ends this process. Container nodes keep running without the daemon, while process nodes are stopped. */
function exitDaemon(reason: string, orderly: boolean): void {
  if (capabilitiesOf(plan).outlivesDaemon) exitLog.exit({ reason, level: 'warn' });
  shutDownUnattended(reason, false, orderly);
}

/**
 * Shuts the cluster down without a request from a command. No command would retry this shutdown, so the
 * daemon exits even if it fails.
 */
function shutDownUnattended(reason: string, remove: boolean, orderly: boolean): void {
  shutDown({ reason, level: 'warn' }, remove, orderly).catch((error: unknown) => {
    const failure = `the shutdown failed: ${errorMessage(error)}`;
    exitLog.exit({ reason: `${reason}, and ${failure}`, level: 'error' });
  });
}

/**
 * Exits if the state directory is deleted or replaced, since this daemon then has no cluster to manage. A
 * read error does not prove that the directory is gone, so it is only logged, once.
 */
function watchStateDir(secret: string): void {
  const changes = new DirChanges();
  let isFailing = false;
  systemClock.every(500, () => {
    if (shutdownPromise !== undefined) return;
    try {
      // Compare the plan only if it may have changed, because the plan of a large cluster is costly to parse.
      const mayPlanDiffer = changes.take(state.dir) || isFailing;
      if (!state.matchesSecret(secret) || (mayPlanDiffer && !state.matchesPlan(plan)))
        exitDaemon(`its directory ${state.dir} was deleted or replaced`, false);
      else if (isFailing) logger.info("the cluster's directory is readable again");
      isFailing = false;
    } catch (error) {
      const message = isOutOfDescriptors(error)
        ? 'the cluster daemon has run out of file descriptors. Close unused connections, or raise "ulimit -n" and restart the cluster'
        : "cannot read the cluster's directory";
      if (!isFailing) logger.warn(message, { error: errorMessage(error) });
      isFailing = true;
    }
  });
}

/**
 * Removes a temporary cluster once its owner has been killed, and ends the commands that the owner ran. Spares
 * a cluster that a failed test has kept in the meantime.
 */
function watchOwner(identity: ProcessIdentity): void {
  const timer = systemClock.every(500, () => {
    if (isRunning(identity)) return;
    timer.cancel();
    if (tryOrUndefined(() => state.isKeptAfterTest) === true) return;
    const reason = `process ${identity.pid}, which owns this temporary cluster, has exited`;
    void RunProcesses.ownedBy(identity)
      .stop()
      .then(() => shutDownUnattended(reason, true, false));
  });
}

async function main(): Promise<void> {
  const terminated = 'it received SIGTERM';
  let onTerminate = (): void => exitLog.exit({ reason: terminated, level: 'warn' });
  process.on('SIGTERM', () => onTerminate());
  process.on('SIGINT', () => undefined);
  process.on('SIGHUP', () => undefined);
  if (state.isTemporary) markTemporaryServer(listHostPorts(plan));
  controller = new Controller({
    ...dependencies,
    writePlan: (newPlan) => state.writePlan(newPlan),
    readReservedPorts: () => readReservedPorts(home),
    membershipFile: state.membershipFile,
    resetRecord: state,
    hasBooted,
    recordEvent: (event, at) => monitor.record(event, at),
    runtime: plan.runtime === 'docker' ? await createDockerRuntime() : await createProcessRuntime(),
  });
  onTerminate = () => exitDaemon(terminated, true);
  const { secret } = await serveControlSocket(state, handleCall);
  recordDaemonPaths(state, [process.execPath, findInstallation().keeper]);
  exitLog.markStarted();
  logLimiter = new LogLimiter({ state, clock: systemClock, logger });
  await openDashboard();
  if (mode === 'adopt') await controller.adopt();
  ready.resolve();
  if (owner !== undefined) watchOwner(owner);
  watchStateDir(secret);
  // Shut down if no boot request arrives in time. That happens if the command that started this
  // daemon was killed early.
  systemClock.setTimer(Number(bootRequestTimeoutMs), () => {
    if (!boot.isRequested && mode !== 'adopt')
      shutDownUnattended('the command that started it requested no boot', isNew, false);
  });
}

main().catch((error: unknown) => {
  const { error: reason, ...fields } = errorFields(error);
  exitLog.exit({ reason, level: 'error', ...fields });
});
