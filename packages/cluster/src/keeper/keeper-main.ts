// The entry point of the daemon, which is started detached with the state directory as its first
// argument. It binds the control socket, which is the cluster's lock, and boots the cluster on
// request. If the caller disconnects before the boot has been verified, it rolls the boot back.
import { basename, dirname } from 'node:path';
import {
  ClusterError,
  errorMessage,
  isAlive,
  jsonLogger,
  randomPrng,
  systemClock,
} from '@corral/kit';
import type { Call, CallContext } from '@corral/kit';
import { Controller } from './controller/controller.js';
import { findComponent } from './dev/components.js';
import { ClusterState } from '../model/home/state.js';
import { answerCall, callOf } from './calls.js';
import type { Answers } from './calls.js';
import { serveControl } from './control.js';
import type { Tell } from '../model/runtime/end-node.js';
import { findInstallation, stateOf } from '../model/programs/installation.js';
import { codeOfStore } from '../model/programs/store-code.js';
import { keyOf } from '../nodes/docker/engine/labels.js';
import { Observer } from './observe/observer.js';
import { engineVariables } from '../model/plan/cluster-plan.js';
import type { NodeRuntime } from '../model/runtime/runtime.js';
import { listenForPage } from './page-listener.js';
import { ask } from '../model/ask-stores/ask.js';
import { SharedBoot } from './shared-boot.js';

const [folder = '', mode = 'up', patienceMs = '10000'] = process.argv.slice(2);
const state = new ClusterState(dirname(dirname(folder)), basename(folder));
const logger = jsonLogger({ clock: systemClock, write: (line) => process.stderr.write(line) });
const prng = randomPrng();
const plan = state.readPlan();
const shared = { plan, clock: systemClock, prng, logger };
/** Assigned in `main`, before any call is accepted. */
let controller: Controller;
const observer = new Observer({
  clock: systemClock,
  logger,
  since: mode === 'adopt' ? 0 : systemClock.wallTime(),
  sights: {
    status: (options) => controller.status(options),
    faults: () => controller.faults.list(),
    isChanging: () => asker !== undefined || ending !== undefined || controller.isChanging,
    isBreaking: (node) => controller.faults.isBreaking(node),
    logLines: (node, count) => controller.storeLog(node, count),
    metrics: async (url) => (await ask(`${url}/metrics`))?.body,
  },
});
const isNew = mode !== 'start';
/** Whether a failed boot leaves the cluster on disk, stopped, instead of removing it. */
let keep = !isNew;
let ending: Promise<void> | undefined;
/** The abort signal of the command whose boot is in progress. */
let asker: AbortSignal | undefined;
/**
 * Calls wait for `ready`, which resolves after the daemon has adopted any nodes that a previous
 * daemon left running.
 */
let letIn: () => void = () => undefined;
const adopted = new Promise<void>((resolve) => {
  letIn = resolve;
});
const boot = new SharedBoot(async (context) => {
  asker = context.signal;
  try {
    await controller.boot((event) => context.emit(event), context.signal);
    context.signal.throwIfAborted();
    state.markProven();
    asker = undefined;
  } catch (error) {
    // Adopted nodes were running before this daemon started, so it must not stop them.
    if (mode === 'adopt') throw error;
    if (keep && isNew) state.markKept();
    await end(!keep, false);
    throw error;
  }
});

async function processRuntime(): Promise<NodeRuntime> {
  const { ProcessRuntime } = await import('../nodes/process/runtime.js');
  const { claimNumber } = await import('../nodes/process/number-claim.js');
  // If another cluster has taken the number since the last start, the nodes fail to start and
  // report whose ports conflict.
  await claimNumber(plan.number, 'keeper');
  const installation = findInstallation();
  const { commands, programs } = installation;
  const path = process.env['PATH'] ?? '/usr/local/bin:/usr/bin:/bin';
  return new ProcessRuntime({
    ...shared,
    state,
    pid: process.pid,
    nodeBinary: process.execPath,
    machinePath: commands === undefined ? path : `${commands}:${path}`,
    programs,
    stateOfPrograms: () => stateOf(installation),
    codeOfStore: () => codeOfStore(installation),
  });
}

async function dockerRuntime(): Promise<NodeRuntime> {
  const { DockerRuntime } = await import('../nodes/docker/runtime.js');
  const { connectEngine } = await import('@corral/images/engine');
  const engine = await connectEngine(engineVariables(plan) ?? process.env);
  const isNew = mode === 'up' || !state.isProven;
  return new DockerRuntime({ ...shared, engine, key: keyOf(state), folder, isNew });
}

/**
 * Shuts down the cluster and then this process. Concurrent calls share one shutdown. With `remove`,
 * the cluster is also deleted.
 */
function end(remove: boolean, orderly: boolean, tell?: Tell): Promise<void> {
  // A forced shutdown does not wait for a graceful one in progress, since a cluster that is being
  // deleted has nothing to save.
  if (ending !== undefined && !orderly) void controller.killAll().catch(() => undefined);
  ending ??= (async () => {
    await controller.shutdown({ orderly, remove }, tell);
    if (remove) state.remove();
    systemClock.setTimer(20, () => process.exit(0));
  })();
  // Allow a failed shutdown to be retried.
  ending.catch(() => {
    ending = undefined;
  });
  return ending;
}

/** Whether the daemon is shutting down, or is about to because the command that started it was killed. */
function isUndoing(): boolean {
  if (ending !== undefined || asker?.aborted === true) return true;
  return mode === 'up' && !boot.isAskedFor && !isAlive(state.maker);
}

/** Returns undefined if the state directory is gone. */
function secretNow(): string | undefined {
  try {
    return state.secret();
  } catch {
    return undefined;
  }
}

/**
 * The first two PIDs that requested the status. The status contains the members' direct URLs, so
 * these processes can bypass the client proxies.
 */
const callers = new Set<number | undefined>();

const answers: Answers = {
  undoing: isUndoing,
  async boot(words, context) {
    const isBooted = boot.isAskedFor;
    if (!isBooted) keep ||= words.keep;
    await boot.run(context);
    if (isBooted) await controller.startThoseOff(context.emit, context.signal);
    return true;
  },
  status: ({ units = true, asTold = false, fresh = false, caller }) => {
    if (callers.size < 2) callers.add(caller);
    return controller.status({ units, asTold, fresh });
  },
  hasClients: ({ caller }) => [...callers].some((pid) => pid !== caller) || controller.hasClients(),
  async watch(words, context) {
    await observer.watch(words, (news) => context.emit(news), context.signal);
    return undefined;
  },
  events: ({ after = 0, elections = false }) => observer.past(after, elections),
  async act({ node, action }, context) {
    observer.tell({ kind: 'order', node, action });
    await controller.act(node, action, warningOf(context));
    return controller.status();
  },
  inject: ({ spec, forMs }) => controller.inject(spec, forMs),
  faults: () => controller.faults.list(),
  async heal(what) {
    await controller.heal(what);
    return controller.status();
  },
  async reset({ user }, { signal }) {
    await controller.reset(signal, user);
    return controller.status();
  },
  async watchRequests() {
    await controller.nextFailures.watch();
    return undefined;
  },
  failNext: (order) => controller.nextFailures.ask(order),
  nextFailure: ({ id, waitMs }, { signal }) => controller.nextFailures.look(id, waitMs, signal),
  async forgetFailures() {
    await controller.nextFailures.forget();
    return undefined;
  },
  addNode: ({ role, user }, { signal }) => controller.addNode(role, signal, user),
  async removeNode({ node, user }, context) {
    await controller.removeNode(node, warningOf(context), user);
    return controller.status();
  },
  dev({ component, text, nodes, bootLater }, context) {
    const request = { component: findComponent(component), text, names: nodes, bootLater };
    return controller.dev(request, tellingRollout(`new code for ${component}`, context));
  },
  upgrade: (request, context) =>
    controller.upgrade(request, tellingRollout('a system upgrade', context)),
  upgradePlan: ({ system }, context) => controller.planUpgrade(system, context),
  upgradeProgress: () => controller.upgrades.underWay,
  async idle() {
    await controller.idle();
    return undefined;
  },
  async shutdown({ remove, orderly }, context) {
    await end(remove, orderly, warningOf(context));
    return true;
  },
};

function warningOf({ emit }: CallContext): Tell {
  return (text) => void emit({ kind: 'warning', text });
}

/**
 * Records a rollout event when the rollout first reports progress. A rejected rollout reports none,
 * so it is not recorded.
 */
function tellingRollout(text: string, context: CallContext): CallContext {
  let isTold = false;
  return {
    ...context,
    emit(event) {
      if (!isTold) observer.tell({ kind: 'rollout', text });
      isTold = true;
      return context.emit(event);
    },
  };
}

async function handle({ method, params }: Call, context: CallContext): Promise<unknown> {
  const call = callOf(method);
  if (call !== 'undoing') {
    if (ending !== undefined && !['status', 'faults', 'shutdown'].includes(call)) {
      throw new ClusterError('E_KEEPER_GONE', 'the cluster is shutting down', {
        remedies: [`corral start ${state.name}  # starts it again`],
      });
    }
    await adopted;
  }
  return answerCall(answers, call, params, context);
}

/** The cluster works without its dashboard, so an error is only logged. */
async function openPage(): Promise<void> {
  const home = dirname(dirname(folder));
  const command = [process.execPath, findInstallation().page, home, state.name] as const;
  const options = { folder, command, environment: process.env, logger };
  await listenForPage(options).catch((error: unknown) => {
    logger.error('cannot serve the dashboard', { error: errorMessage(error) });
  });
}

/** Exits the daemon. Container nodes keep running without it, while process nodes are stopped. */
function leave(orderly: boolean): void {
  if (plan.runtime === 'docker') process.exit(0);
  void end(false, orderly);
}

async function main(): Promise<void> {
  controller = new Controller({
    ...shared,
    writePlan: (changed) => state.writePlan(changed),
    tell: (happening, at) => observer.tell(happening, at),
    runtime: plan.runtime === 'docker' ? await dockerRuntime() : await processRuntime(),
  });
  process.on('SIGTERM', () => leave(true));
  process.on('SIGINT', () => undefined);
  process.on('SIGHUP', () => undefined);
  try {
    await serveControl(state, handle);
    await openPage();
    if (mode === 'adopt') await controller.adopt();
    letIn();
  } catch (error) {
    process.stderr.write(`${errorMessage(error)}\n`);
    process.exit(1);
  }
  // Exit if the state directory was removed, was recreated, or now belongs to another cluster. This
  // daemon then has nothing left to manage.
  const secret = secretNow();
  systemClock.every(500, () => {
    if (ending === undefined && !(state.holds(plan) && secretNow() === secret)) leave(false);
  });
  // Shut down if no boot is ever requested, which means that the command that started this daemon
  // was killed early.
  systemClock.setTimer(Number(patienceMs), () => {
    if (!boot.isAskedFor && mode !== 'adopt') void end(isNew, false);
  });
}

void main();
