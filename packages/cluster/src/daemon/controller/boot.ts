// Boots a cluster in steps: the discovery service, the central nodes, the workers, and a test write
// that verifies the result.
import { ClusterError, errorMessage, poll } from '@corral/kit';
import type { Clock, Prng } from '@corral/kit';
import { explainTimeout } from '../../model/status/boot-errors.js';
import { findMemberOfNode } from '../../model/status/membership.js';
import { isProxy } from '../../model/store-settings/store-urls.js';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import type { NodeHandle, NodeRuntime } from '../../model/runtime/runtime.js';
import type { TestWriteResult, StoreAdapter } from '../../model/store-adapters/store-adapter.js';
import { isCentral, leaderOf, withExternalVoters } from '../../model/status/status.js';
import type { ClusterStatus, StepTiming } from '../../model/status/status.js';
import { bootTimeoutMs, withBootTimeout } from '../../model/runtime/boot-timeout.js';

export type BootContext = {
  readonly plan: ClusterPlan;
  readonly runtime: NodeRuntime;
  readonly store: StoreAdapter;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly getHandle: (name: string) => NodeHandle;
  readonly status: () => Promise<ClusterStatus>;
  /** Whether the node's member is known to have been removed. The boot leaves such a node out. */
  readonly isRemoved: (name: string) => boolean;
  /** Like `isRemoved`, but checks again. For a node that has failed to start, or is holding up the boot. */
  readonly detectRemoval: (name: string) => Promise<boolean>;
  /** The boot appends each step's duration as the step completes. */
  readonly steps: StepTiming[];
  /** Receives a progress event at the start and the end of each step. */
  readonly emit: (event: unknown) => void;
  readonly signal: AbortSignal;
};

/** Longer than a verification usually takes, so that an ordinary boot makes no check. */
const removalCheckIntervalMs = 2_000;

/** Resolves with the boot's duration in milliseconds. Rejects with ClusterError. */
export async function bootCluster(bootContext: BootContext): Promise<number> {
  const context = withLastingRemovals(bootContext);
  const { plan, runtime, clock, signal } = context;
  const startedAt = clock.now();
  const isMember = (node: NodePlan): boolean => isCentral(node) && !context.isRemoved(node.name);
  const central = plan.nodes.filter(isMember);
  const workers = plan.nodes.filter((node) => !isCentral(node));
  const startPromises = new Map<string, Promise<void>>();
  const start = ({ name }: NodePlan): Promise<void> => {
    const starting = startPromises.get(name) ?? startUnlessRemoved(context, name);
    startPromises.set(name, starting);
    starting.catch(() => undefined);
    return starting;
  };
  // Workers that are configured as proxies can start together with the central nodes. The others
  // must wait: a worker that registers with the discovery service could take a central node's slot,
  // and a real etcd's gateway ignores a member for a minute after failing to reach it.
  const earlyWorkers = plan.etcd === undefined ? workers.filter(isProxy) : [];
  const startAll = (): void => {
    for (const node of [...central, ...earlyWorkers]) void start(node);
  };
  await runStep(context, 'discovery', async () => {
    const { discovery } = runtime;
    await runtime.setPlan(plan);
    const discoveryStarted = discovery.start();
    if (discovery.canStartAfterNodes) startAll();
    await withBootTimeout(clock, discoveryStarted, 'the discovery service', signal);
    return `${discovery.url ?? ''}/${plan.token}  size ${plan.size}`;
  });
  startAll();
  const waitForNodes = async (nodes: readonly NodePlan[], description: string): Promise<void> => {
    await withBootTimeout(clock, Promise.all(nodes.map(start)), description, signal).catch(
      (error: unknown) => throwWithDiagnosis(context, error),
    );
  };
  await runStep(context, 'central nodes', async () => {
    await waitForNodes(central, 'the central nodes to start');
    const leader = await waitForLeader(context);
    return `${joinNames(central.filter(isMember))} · leader ${leader}`;
  });
  if (workers.length > 0) {
    await runStep(context, 'worker nodes', async () => {
      await waitForNodes(workers, 'the workers to start');
      return joinNames(workers);
    });
  }
  await runStep(context, 'proof', () => verifyRemainingNodes(context));
  return Math.round(clock.now() - startedAt);
}

/**
 * A node that the boot has skipped stays down, so it must count as removed until the boot ends. The
 * member list may say otherwise once it can be read, if a member was added with the same peer URL.
 */
function withLastingRemovals(context: BootContext): BootContext {
  const skipped = new Set(context.plan.nodes.map(({ name }) => name).filter(context.isRemoved));
  return {
    ...context,
    isRemoved: (name) => skipped.has(name) || context.isRemoved(name),
    detectRemoval: async (name) => {
      if (await context.detectRemoval(name)) skipped.add(name);
      return skipped.has(name);
    },
  };
}

/**
 * A real etcd that was removed may start, and only exit once it has heard from its peers. The verification would wait
 * for that node until it times out, so it starts over without the node.
 */
async function verifyRemainingNodes(context: BootContext): Promise<string> {
  const { clock } = context;
  const names = listHandles(context).map(({ plan }) => plan.name);
  const ended = new AbortController();
  const signal = AbortSignal.any([context.signal, ended.signal]);
  const waitForRemoval = async (): Promise<undefined> => {
    for (;;) {
      await clock.sleep(removalCheckIntervalMs, { signal });
      for (const name of names) {
        if (await context.detectRemoval(name).catch(() => false)) return undefined;
        signal.throwIfAborted();
      }
    }
  };
  const summary = await Promise.race([
    verifyCluster({ ...context, signal }),
    waitForRemoval(),
  ]).finally(() => ended.abort());
  return summary ?? verifyRemainingNodes(context);
}

async function startUnlessRemoved(context: BootContext, name: string): Promise<void> {
  try {
    await context.getHandle(name).start();
  } catch (error) {
    if (context.signal.aborted || !(await context.detectRemoval(name))) throw error;
  }
}

async function runStep(
  context: BootContext,
  name: string,
  run: () => Promise<string>,
): Promise<void> {
  const { clock, emit, signal, steps } = context;
  signal.throwIfAborted();
  const startedAt = clock.now();
  emit({ kind: 'step', name, state: 'started' });
  const text = await run();
  const ms = Math.round(clock.now() - startedAt);
  steps.push({ name, ms });
  emit({ kind: 'step', name, state: 'done', ms, text });
}

async function throwWithDiagnosis(
  context: Pick<BootContext, 'plan' | 'getHandle' | 'isRemoved'>,
  error: unknown,
): Promise<never> {
  throw await explainTimeout(error, listHandles(context));
}

async function waitForLeader(context: BootContext): Promise<string> {
  const { clock, signal } = context;
  const leader = await poll(async () => leaderOf(withExternalVoters(await context.status())), {
    clock,
    what: 'a leader',
    timeoutMs: bootTimeoutMs,
    signal,
  }).catch((error: unknown) => {
    signal.throwIfAborted();
    return throwWithDiagnosis(
      context,
      new ClusterError('E_TIMEOUT', errorMessage(error), { cause: error }),
    );
  });
  return `${leader.name}, term ${leader.raft?.term ?? 0}`;
}

/**
 * Writes a test key through the last node that runs etcd (usually a worker's proxy), and reads it
 * back from every central node. If authentication or an alarm prevents the write, each central node
 * only has to respond. Returns a summary line for the user.
 */
export async function verifyCluster(context: Omit<BootContext, 'steps' | 'emit'>): Promise<string> {
  const { store, clock, prng, signal } = context;
  const handles = listHandles(context);
  // Skip workers that do not run etcd, which is a valid configuration.
  const entryNode = handles.filter(({ clientUrls }) => clientUrls.length > 0).at(-1);
  if (entryNode === undefined) throw new ClusterError('E_FAILED', 'the cluster has no store');
  const central = handles.filter(({ plan }) => isCentral(plan));
  const value = String(prng.below(2 ** 31));
  const pollOptions = { clock, timeoutMs: bootTimeoutMs, intervalMs: 5, signal };
  let result: TestWriteResult;
  try {
    result = await writeTestKeyThrough(store, entryNode, value, pollOptions);
    for (const { plan, clientUrls } of central) {
      const [url = ''] = clientUrls;
      const isReadable = () =>
        result === 'written' ? store.hasTestKey(url, value) : store.isServing(url);
      const isReady = async () =>
        (await isReadable()) && (await hasPublishedName(store, plan, url));
      await poll(async () => ((await isReady()) ? true : undefined), {
        ...pollOptions,
        what: `reading it back on ${plan.name}`,
      });
    }
  } catch (error) {
    signal.throwIfAborted();
    return throwWithDiagnosis(
      context,
      new ClusterError('E_TIMEOUT', errorMessage(error), { cause: error }),
    );
  }
  const names = joinNames(central.map(({ plan }) => plan));
  if (result !== 'written') {
    const reason = result === 'alarm' ? 'an alarm is active' : 'authentication is enabled';
    return `${reason}, so no test key was written; queried ${names}`;
  }
  return `wrote /corral/ready through ${entryNode.plan.name}, read it back on ${names}`;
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
  // A member that was added by hand may have the node's planned URL, and never start.
  const started = list.value.filter(({ name }) => name !== '');
  const member =
    findMemberOfNode(node, started, store) ?? findMemberOfNode(node, list.value, store);
  return member?.name !== '';
}

function listHandles({
  plan,
  getHandle,
  isRemoved,
}: Pick<BootContext, 'plan' | 'getHandle' | 'isRemoved'>): readonly NodeHandle[] {
  return plan.nodes.filter(({ name }) => !isRemoved(name)).map(({ name }) => getHandle(name));
}

export function joinNames(nodes: readonly NodePlan[]): string {
  return nodes.map((node) => node.name).join(' ');
}

type PollOptions = Omit<Parameters<typeof poll>[1], 'what'>;

/** Retries until the write succeeds, or is rejected because of authentication or an alarm. */
export async function writeTestKeyThrough(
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
