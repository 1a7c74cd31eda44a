// Boots a cluster in steps: the discovery service, the central nodes, the workers, and a test write
// that verifies the result.
import { once } from 'node:events';
import { ClusterError, errorMessage, poll } from '@corral/kit';
import type { Prng } from '@corral/kit';
import { explainTimeout } from '../../model/status/boot-errors.js';
import { findMemberOfNode } from '../../model/status/membership.js';
import { formatNodeList } from '../../model/status/node-names.js';
import { concurrentStartsMin } from '../../model/runtime/capacity.js';
import { isProxy } from '../../model/store-settings/store-urls.js';
import type { NodePlan } from '../../model/plan/cluster-plan.js';
import { selectRules } from '../../model/plan/node-rules.js';
import type { NodeHandle, NodeRuntime } from '../../model/runtime/runtime.js';
import type { TestWriteResult, StoreAdapter } from '../../model/store-adapters/store-adapter.js';
import { isCentral, leaderOf, withExternalVoters } from '../../model/status/status.js';
import type { StepTiming } from '../../model/status/status.js';
import { bootTimeoutMs, withBootTimeout } from '../../model/runtime/boot-timeout.js';
import { ComposeStart } from './compose-start.js';
import { BootMonitor } from './boot-monitor.js';
import { BootTracker, requiresClientCertificate } from './boot-tracker.js';
import type { BootTrackerContext } from './boot-tracker.js';
import { findOtherDiscovery } from '../../model/plan/discovery-url.js';

export type BootContext = BootTrackerContext & {
  readonly runtime: NodeRuntime;
  readonly prng: Prng;
  /** The boot appends each step's duration as the step completes. */
  readonly steps: StepTiming[];
  /** Receives a progress event at the start and the end of each step. */
  readonly emit: (event: unknown) => void;
};

/** The part of `BootContext` that `verifyCluster` needs. Unlike a boot, a verification starts no node. */
export type VerifyContext = Pick<BootContext, 'store' | 'clock' | 'prng' | 'hasBooted'>;

/** How long a node gets to pass the verification, if the boot can go on without it. */
const optionalNodeTimeoutMs = 10_000;

/**
 * Resolves with the boot's duration in milliseconds. A cluster that has booted before only needs a
 * majority of its members. Rejects with ClusterError.
 */
export async function bootCluster(context: BootContext): Promise<number> {
  const { plan, runtime, clock, signal } = context;
  const startedAt = clock.now();
  const tracker = new BootTracker(context);
  const runStep = createStepRunner(context, tracker);
  const central = plan.nodes.filter(isCentral);
  const workers = plan.nodes.filter((node) => !isCentral(node));
  const joinRemaining = (nodes: readonly NodePlan[]): string =>
    joinNames(nodes.filter(({ name }) => tracker.includes(name))) || 'none verified';
  // Proxies and the nodes of Compose services can start together with the central nodes. The others
  // must wait: a worker that registers with the discovery service could take a central node's slot,
  // and a third-party proxy may give up on a member after failing to reach it.
  // A worker that is being promoted needs the members to be up, too.
  const canStartEarly =
    (plan.etcd ?? plan.replace?.proxy) === undefined && context.hasUnstartedMember !== true;
  const earlyWorkers = canStartEarly
    ? workers.filter((node) => node.compose !== undefined || isProxy(node))
    : [];
  const startAll = (): void => {
    for (const node of [...central, ...earlyWorkers]) void tracker.start(node);
  };
  await runStep(
    'discovery',
    () => 'the discovery service',
    async () => {
      const { discovery } = runtime;
      await runtime.setPlan(plan);
      await discovery.prepare?.();
      signal.throwIfAborted();
      const discoveryStarted = discovery.start();
      if (discovery.canStartAfterNodes) startAll();
      await withBootTimeout(clock, discoveryStarted, 'the discovery service', signal);
      const otherUrl = findOtherDiscovery(plan);
      if (otherUrl !== undefined) return `unused: the members use ${otherUrl}`;
      return `${discovery.url ?? ''}/${plan.token}  size ${plan.size}`;
    },
  );
  startAll();
  await waitForImages(context, tracker, runStep, [...central, ...earlyWorkers]);
  await runStep(
    'central nodes',
    () => tracker.describeStarts(central) ?? 'a leader',
    async () => {
      await tracker.waitForStarts(central, 'the central nodes to start');
      const leader = await waitForLeader(context, tracker);
      return `${joinRemaining(central)} · leader ${leader}`;
    },
  );
  if (workers.length > 0) {
    const lateWorkers = workers.filter((node) => !earlyWorkers.includes(node));
    await waitForImages(context, tracker, runStep, lateWorkers);
    await runStep(
      'worker nodes',
      () => tracker.describeStarts(workers) ?? 'the workers',
      async (onProgress) => {
        await tracker.waitForStarts(workers, 'the workers to start', onProgress);
        return joinRemaining(workers);
      },
    );
  }
  await runStep(
    'proof',
    () => 'a test write',
    () => verifyCluster(context, tracker),
  );
  if (plan.compose !== undefined) await startServices(context, tracker.handles, runStep);
  for (const text of tracker.warnings) context.emit({ kind: 'warning', text });
  return Math.round(clock.now() - startedAt);
}

/** `goal` names what the step is waiting for, and `run` returns the step's summary. */
type StepRunner = (
  name: string,
  goal: () => string,
  run: (
    onProgress: (progress: string) => void,
  ) => Promise<string | { readonly text: string; readonly outcome: 'failed' }>,
) => Promise<void>;

export function createStepRunner(
  { clock, emit, signal, steps }: Pick<BootContext, 'clock' | 'emit' | 'signal' | 'steps'>,
  tracker: BootTracker,
): StepRunner {
  const warn = (text: string): void => emit({ kind: 'warning', text });
  const monitor = new BootMonitor({ clock, nodes: tracker, warn });
  return async (name, goal, run) => {
    signal.throwIfAborted();
    const startedAt = clock.now();
    emit({ kind: 'step', name, state: 'started' });
    const onProgress = (progress: string): void =>
      emit({ kind: 'step', name, state: 'started', progress });
    let prefix = '';
    using _ = monitor.watch(goal, (wait) => onProgress(`${prefix}${wait}`));
    const result = await run((count) => {
      prefix = `${count}, `;
      onProgress(count);
    });
    const ms = Math.round(clock.now() - startedAt);
    steps.push({ name, ms });
    emit({
      kind: 'step',
      name,
      state: 'done',
      ms,
      ...(typeof result === 'string' ? { text: result } : result),
    });
  };
}

/**
 * Starts the nodes that get images from `--load-image`, and waits until the images are loaded. The boot
 * timeout does not apply, because images can have any size.
 */
async function waitForImages(
  context: BootContext,
  tracker: BootTracker,
  runStep: StepRunner,
  nodes: readonly NodePlan[],
): Promise<void> {
  const { plan, getHandle, signal } = context;
  const listImages = (node: NodePlan): readonly string[] =>
    selectRules(plan.loadImage, node).map(({ image }) => image);
  const receivers = nodes.filter((node) => listImages(node).length > 0);
  if (receivers.length === 0) return;
  const images = [...new Set(receivers.flatMap(listImages))].join(' ');
  await runStep(
    'load images',
    () => `the layers of ${images}`,
    async (onProgress) => {
      let loadedCount = 0;
      let reportsProgress = receivers.length > concurrentStartsMin;
      const loads = receivers.map(async (node) => {
        const started = tracker.start(node);
        await Promise.race([started, getHandle(node.name).imagesLoaded ?? started]);
        loadedCount += 1;
        if (reportsProgress) onProgress(`${loadedCount} of ${receivers.length}`);
      });
      await Promise.race([Promise.all(loads), once(signal, 'abort')]).finally(() => {
        reportsProgress = false;
      });
      signal.throwIfAborted();
      return `${images} · ${joinNames(receivers)}`;
    },
  );
}

/** After the first boot, a service that fails does not fail the boot, so that the user can still reach its data. */
export async function startServices(
  { clock, signal, hasBooted, emit }: Pick<BootContext, 'clock' | 'signal' | 'hasBooted' | 'emit'>,
  handles: readonly NodeHandle[],
  runStep: StepRunner,
): Promise<void> {
  const nodes = handles.filter(({ plan }) => plan.compose !== undefined);
  const start = new ComposeStart(nodes, clock);
  await runStep(
    'services',
    () => start.describeWait(),
    async () => {
      const failures: string[] = [];
      const onFailure = ({ message }: Error): void => void failures.push(message);
      await start.run(signal, hasBooted === true ? onFailure : undefined);
      for (const text of failures) emit({ kind: 'warning', text });
      return failures.length === 0
        ? joinNames(nodes.map(({ plan }) => plan))
        : { text: 'not all are ready', outcome: 'failed' };
    },
  );
}

/**
 * Rethrows a ClusterError unchanged. Any other error is the timeout of a poll, and is thrown as a
 * ClusterError with a diagnosis of the nodes.
 */
async function throwWithDiagnosis(error: unknown, handles: readonly NodeHandle[]): Promise<never> {
  if (error instanceof ClusterError) throw error;
  const timeoutError = new ClusterError('E_TIMEOUT', errorMessage(error), { cause: error });
  throw await explainTimeout(timeoutError, handles);
}

async function waitForLeader(
  { clock, signal }: BootContext,
  tracker: BootTracker,
): Promise<string> {
  const describeLeader = async (): Promise<string | undefined> => {
    const leader = leaderOf(withExternalVoters(await tracker.refresh()));
    if (leader !== undefined) return `${leader.name}, term ${leader.raft?.term ?? 0}`;
    return tracker.hasUnreachableMember ? 'unknown' : undefined;
  };
  return poll(describeLeader, { clock, what: 'a leader', timeoutMs: bootTimeoutMs, signal }).catch(
    (error: unknown) => {
      signal.throwIfAborted();
      return throwWithDiagnosis(error, tracker.handles);
    },
  );
}

/**
 * Writes a test key through the last node that runs etcd (usually a worker's proxy), and reads it
 * back from every central node. If authentication or an alarm prevents the write, each central node
 * only has to respond. Returns a summary line for the user.
 */
export function verifyCluster(context: VerifyContext, tracker: BootTracker): Promise<string> {
  return tracker.runWithRemainingNodes((signal) =>
    writeAndReadBack(context, tracker, signal).catch((error: unknown) => {
      signal.throwIfAborted();
      return throwWithDiagnosis(error, tracker.handles);
    }),
  );
}

async function writeAndReadBack(
  context: VerifyContext,
  tracker: BootTracker,
  signal: AbortSignal,
): Promise<string> {
  const { store, clock, prng, hasBooted = false } = context;
  const value = String(prng.below(2 ** 31));
  const pollOptions = { clock, timeoutMs: bootTimeoutMs, intervalMs: 5, signal };
  const write = await writeThroughLastNode(context, tracker, value, pollOptions);
  if (write === undefined) return 'no test key was written, because no member can be queried';
  const { entryNode, result } = write;
  const listMembers = (): readonly NodeHandle[] =>
    tracker.handles.filter(({ plan }) => isCentral(plan));
  for (const { plan, clientUrls } of listMembers()) {
    const [url = ''] = clientUrls;
    const isReadable = () =>
      result === 'written' ? store.hasTestKey(url, value) : store.isServing(url);
    const isReady = async () => (await isReadable()) && (await hasPublishedName(store, plan, url));
    // Skip a failing member only after a successful write, which proves that the others have a quorum without it.
    const isOptional = hasBooted && result === 'written';
    await poll(async () => ((await isReady()) ? true : undefined), {
      ...pollOptions,
      ...(isOptional && { timeoutMs: optionalNodeTimeoutMs }),
      what: `reading it back on ${plan.name}`,
    }).catch((error: unknown) => {
      if (!isOptional || signal.aborted) throw error;
      tracker.skipVerification(plan.name, 'did not return the test key');
    });
  }
  const names = joinNames(listMembers().map(({ plan }) => plan)) || 'no member';
  if (result !== 'written') {
    const reason = result === 'alarm' ? 'an alarm is active' : 'authentication is enabled';
    return `${reason}, so no test key was written; queried ${names}`;
  }
  return `wrote /corral/ready through ${entryNode.plan.name}, read it back on ${names}`;
}

/**
 * Writes the test key through the last node that runs etcd. If that fails in a cluster that has booted
 * before, tries the members, because an operator's changes may have cut that node off. Returns undefined if
 * only members that cannot be queried are left.
 */
async function writeThroughLastNode(
  context: VerifyContext,
  tracker: BootTracker,
  value: string,
  pollOptions: PollOptions,
): Promise<{ readonly entryNode: NodeHandle; readonly result: TestWriteResult } | undefined> {
  const { store, hasBooted = false } = context;
  // Skip workers that do not run etcd, which is a valid configuration.
  let candidates = tracker.handles.filter(({ clientUrls }) => clientUrls.length > 0);
  for (let entryNode = candidates.at(-1); entryNode !== undefined; entryNode = candidates.at(-1)) {
    const { plan, clientUrls } = entryNode;
    candidates = candidates.filter((node) => node !== entryNode && isCentral(node.plan));
    if (await requiresClientCertificate(context, clientUrls[0])) {
      tracker.skipUnreachable(plan.name, 'demands a client certificate');
      continue;
    }
    const isOptional = tracker.hasUnreachableMember || (hasBooted && candidates.length > 0);
    const options = { ...pollOptions, ...(isOptional && { timeoutMs: optionalNodeTimeoutMs }) };
    try {
      return { entryNode, result: await writeTestKeyThrough(store, entryNode, value, options) };
    } catch (error) {
      if (!isOptional || pollOptions.signal?.aborted === true) throw error;
      tracker.skipVerification(plan.name, 'did not accept a test write');
    }
  }
  if (tracker.hasUnreachableMember) return undefined;
  throw new ClusterError('E_FAILED', 'the cluster has no store');
}

/**
 * Whether the node has published its name and client URLs to the member list, where clients look
 * them up. A member that started alone may do that late. Returns true for a node that is not in the
 * list: it runs as a proxy, for example because its discovery token was full.
 */
async function hasPublishedName(
  store: StoreAdapter,
  node: NodePlan,
  url: string,
): Promise<boolean> {
  const list = await store.listMembers(url);
  if (list?.kind !== 'done') return list?.kind === 'refused' && list.isFinal;
  // Prefer the members that have started. A member that was added by hand may have the node's planned URL,
  // and never start.
  const started = list.value.filter(({ name }) => name !== '');
  const member =
    findMemberOfNode(node, started, store) ?? findMemberOfNode(node, list.value, store);
  return member?.name !== '';
}

export function joinNames(nodes: readonly Pick<NodePlan, 'name'>[]): string {
  return formatNodeList(nodes.map(({ name }) => name));
}

type PollOptions = Omit<Parameters<typeof poll>[1], 'what'>;

/**
 * Waits until a node that was added accepts a write. Returns a warning if that cannot be verified,
 * because the node or a member cannot be queried. Throws ClusterError E_TIMEOUT.
 */
export async function verifyAddedNode(
  context: Omit<BootContext, 'steps' | 'emit'>,
  handle: NodeHandle,
): Promise<string | undefined> {
  const { store, clock, prng, signal } = context;
  const [url] = handle.clientUrls;
  // Skip a worker whose cloud-config runs no etcd, because it has no URL to write through.
  if (url === undefined) return undefined;
  if (await requiresClientCertificate(context, url))
    return 'no test write was made, because this node demands a client certificate';
  const { nodes } = await context.status();
  const isOptional = nodes.some(({ unreachable }) => unreachable !== undefined);
  const timeoutMs = isOptional ? optionalNodeTimeoutMs : bootTimeoutMs;
  const value = String(prng.below(2 ** 31));
  try {
    await writeTestKeyThrough(store, handle, value, { clock, timeoutMs, intervalMs: 5, signal });
    return undefined;
  } catch (error) {
    signal.throwIfAborted();
    if (!isOptional) return throwWithDiagnosis(error, [handle]);
    return 'a test write through this node failed, perhaps because it has no client certificate';
  }
}

/**
 * Writes the test key through a node. Retries until the write succeeds, or is rejected because of
 * authentication or an alarm.
 */
async function writeTestKeyThrough(
  store: StoreAdapter,
  { plan, clientUrls: [url = ''] }: NodeHandle,
  value: string,
  pollOptions: PollOptions,
): Promise<TestWriteResult> {
  return poll(() => store.writeTestKey(url, value), {
    ...pollOptions,
    what: `a write through ${plan.name}`,
  });
}
