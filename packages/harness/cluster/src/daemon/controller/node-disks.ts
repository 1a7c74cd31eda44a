// Finds the problems of the nodes' disks, and turns a start that fails or hangs because of one into
// an error that names the disk.
import { ClusterError, errorMessage } from '@corral/kit';
import type { Clock, Remedy } from '@corral/kit';
import type { FaultRecord } from '@corral/check';
import { resolveInRoot } from '@corral/units';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { checkDisk, findMountPoint, mayBeDiskError } from '../../model/status/disk-check.js';
import { reportDisks } from '../../model/status/disks.js';
import type { NodeDisk } from '../../model/status/disks.js';
import type { MemberView } from '../../model/status/member-poller.js';
import { nameFlag } from '../../model/status/missing-nodes.js';
import { isCentral } from '../../model/status/status.js';
import type { ClusterStatus, DiskProblem, NodeStatus } from '../../model/status/status.js';
import { currentDataDirs } from '../../model/store-settings/observed-store.js';
import { combineMachineRule } from './machine-faults.js';
import { selectRules } from '../../model/plan/node-rules.js';
import { isStoreOnDisk } from '../../model/store-settings/store-disk.js';

type Problem = DiskProblem['problem'];

/** The effect of the faults that were injected into a node's disk. */
export type DiskFault = Required<Pick<DiskProblem, 'fault' | 'remedy'>> & {
  /**
   * The problem that the fault causes for the member. Undefined if the member may keep working despite the
   * fault.
   */
  readonly problem: Problem | undefined;
  readonly isError: boolean;
};

/** A member reports its disk as stalled when a save takes this long. */
const stallMs = 3_000;
const diskErrorPollMs = 250;

/**
 * Matches the disk errors that Node, Go and C programs log. Case is ignored, because C programs such as
 * systemd capitalize the messages.
 */
const logPatterns: readonly (readonly [Problem, RegExp])[] = [
  ['full', /\bENOSPC\b|no space left on device|disk quota exceeded|disk is full: the member/i],
  ['read-only', /\bEROFS\b|read-only file system/i],
  ['failed', /\bEIO\b|input\/output error/i],
];
const logLineCount = 3;
/** How often `withDiskWatch` checks the disks. It aborts its work if two checks in a row find a problem. */
const watchIntervalMs = 5_000;

/**
 * Caches the results of `listMemberDirs`, because the status is requested often and scanning cloud-configs is
 * slow.
 */
const dirsCache = new WeakMap<NodePlan, readonly [string, ...string[]]>();

/**
 * Returns the disk problem of a running member. `root` is the node's directory on the host, or null
 * for a container, where only the member's own report is available.
 */
export async function findDiskProblem(
  handle: NodeHandle,
  root: string | null,
  view: MemberView,
  injected?: DiskFault,
): Promise<DiskProblem | undefined> {
  const problem = checkNodeDirs(handle.plan, root);
  if (problem !== undefined) return problem;
  // Report an injected problem even if the member does not. An idle member has not noticed the fault yet, but
  // cannot save the next write.
  const injectedProblem =
    injected?.problem ??
    (view.disk === 'stalled' || injected?.isError === true ? view.disk : undefined);
  if (injected !== undefined && injectedProblem !== undefined) {
    const { path } = toDiskProblem(injectedProblem, handle.plan, root);
    return { problem: injectedProblem, path, fault: injected.fault, remedy: injected.remedy };
  }
  if (view.disk !== undefined) return toDiskProblem(view.disk, handle.plan, root);
  // A member exits on an I/O error and cannot report it, so look for the error in its log.
  const hasExited = root !== null && view.raft === null && view.slowToAnswer !== true;
  const hasFailed = hasExited && (await findLoggedProblem(handle)) === 'failed';
  return hasFailed ? toDiskProblem('failed', handle.plan, root) : undefined;
}

export function findDiskFault(
  faults: readonly FaultRecord[],
  node: string,
  cluster: string,
): DiskFault | undefined {
  const diskFaults = faults.filter((fault) => {
    const { diskError, syncDelayMs } = combineMachineRule([fault], node);
    return diskError !== undefined || syncDelayMs > 0;
  });
  const { diskError, syncDelayMs } = combineMachineRule(diskFaults, node);
  const cause = diskFaults.find(
    (fault) => combineMachineRule([fault], node).diskError === diskError,
  );
  if (cause === undefined) return undefined;
  const remedy: Remedy = `corral fault heal ${diskFaults.length === 1 ? cause.id : node}${nameFlag(cluster)}`;
  const errorProblem = diskError && ({ ENOSPC: 'full', EIO: 'failed' } as const)[diskError];
  const problem = errorProblem ?? (syncDelayMs >= stallMs ? 'stalled' : undefined);
  return { fault: cause.id, remedy, problem, isError: diskError !== undefined };
}

/** Like `findDiskFault`, but only as far as the faults affect the node's etcd. */
export function findStoreDiskFault(
  faults: readonly FaultRecord[],
  plan: ClusterPlan,
  name: string,
): DiskFault | undefined {
  const fault = findDiskFault(faults, name, plan.name);
  const node = plan.nodes.find((candidate) => candidate.name === name);
  if (fault === undefined || node === undefined) return fault;
  const disks = selectRules(plan.disk, node).map(({ path }) => path);
  if (!isStoreOnDisk(node, disks)) return plan.etcd === undefined ? fault : undefined;
  // Do not assume that a full disk is a problem yet. On a real disk, a member can write until its
  // preallocated log is used up.
  return fault.problem === 'full' ? { ...fault, problem: undefined } : fault;
}

/**
 * Whether the node has recovered from a disk fault. A member must respond, and have no disk problem apart
 * from active faults. On a worker, the proxy must have started.
 */
export function hasWorkingDisk({ nodes }: ClusterStatus, name: string): boolean {
  const node = nodes.find((candidate) => candidate.name === name);
  if (node === undefined || node.removed === true || node.clientUrls.length === 0) return true;
  if (!isCentral(node)) return node.damage === undefined;
  return node.raft !== null && (node.disk === undefined || node.disk.fault !== undefined);
}

/**
 * Waits for `booted`, but returns early if the node runs and its member has hit an injected disk error or
 * stall. That does not count as a failed start, because the member may be unable to come up until the fault
 * is healed.
 */
export async function waitUnlessDiskFails(
  booted: Promise<void>,
  options: {
    readonly handle: NodeHandle;
    readonly findFault: () => DiskFault | undefined;
    readonly clock: Clock;
  },
): Promise<void> {
  const { handle, findFault, clock } = options;
  const isRunning = async (): Promise<boolean> =>
    (await handle.inspect({ units: false })).state === 'running';
  const isRunningWithError = async (): Promise<boolean> =>
    findFault()?.isError === true && (await isRunning());
  const blocked: PromiseWithResolvers<void> = Promise.withResolvers();
  const check = async (): Promise<void> => {
    if (findFault()?.problem === 'stalled' && (await isRunning())) blocked.resolve();
    if ((await isRunningWithError()) && (await findLoggedProblem(handle)) !== undefined)
      blocked.resolve();
  };
  const timer = clock.every(diskErrorPollMs, () => void check().catch(() => undefined), {
    background: true,
  });
  try {
    await Promise.race([booted, blocked.promise]);
  } catch (error) {
    if (!(await isRunningWithError())) throw error;
  } finally {
    timer.cancel();
  }
}

type DiskWatchOptions = {
  /** Returns the current status of the nodes that the work needs. */
  readonly nodes: () => Promise<readonly NodeStatus[]>;
  readonly getHandle: (name: string) => NodeHandle;
  readonly clock: Clock;
  readonly signal: AbortSignal;
};

/**
 * Runs `work`, and aborts it if a disk stays full or read-only, because a member would wait for
 * space until the boot times out. Injected faults are exempt.
 * Throws ClusterError E_DISK_LOW or E_FOLDER_UNFIT if the work was
 * aborted, or failed while a disk had a problem.
 */
export async function withDiskWatch<T>(
  options: DiskWatchOptions,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const { nodes, clock, signal } = options;
  const diskAbort = new AbortController();
  let wasBlocked = false;
  const check = async (): Promise<void> => {
    const blocked = (await nodes()).filter(
      ({ disk }) =>
        disk?.fault === undefined && (disk?.problem === 'full' || disk?.problem === 'read-only'),
    );
    if (wasBlocked && blocked.length > 0) diskAbort.abort(diskError(blocked));
    wasBlocked = blocked.length > 0;
  };
  const timer = clock.every(watchIntervalMs, () => void check().catch(() => undefined), {
    background: true,
  });
  try {
    return await work(AbortSignal.any([signal, diskAbort.signal]));
  } catch (error) {
    if (signal.aborted) throw error;
    diskAbort.signal.throwIfAborted();
    const disks = mayBeDiskError(error) ? await diagnose(options).catch(() => []) : [];
    throw disks.length === 0 ? error : diskError(disks, error);
  } finally {
    timer.cancel();
  }
}

/**
 * Returns the nodes that have a disk problem. Unlike the status, this also covers nodes that are down,
 * workers, and the logs of containers.
 */
async function diagnose({ nodes, getHandle }: DiskWatchOptions): Promise<readonly NodeDisk[]> {
  const results = await Promise.all(
    (await nodes()).map(async ({ name, state, root, raft, disk: reported }) => {
      const handle = getHandle(name);
      const isUnresponsive = state === 'running' && raft === null;
      const loggedProblem = isUnresponsive ? await findLoggedProblem(handle) : undefined;
      const disk =
        reported ??
        checkNodeDirs(handle.plan, root) ??
        (loggedProblem === undefined ? undefined : toDiskProblem(loggedProblem, handle.plan, root));
      return disk === undefined ? [] : [{ name, disk }];
    }),
  );
  return results.flat();
}

function diskError(disks: readonly NodeDisk[], cause?: unknown): ClusterError {
  const reports = reportDisks(disks);
  const problems = reports.map(({ summary, location }) => `${summary} (${location})`).join(', ');
  const isFull = disks.some(({ disk }) => disk?.problem === 'full');
  const consequence = cause === undefined ? 'the store cannot save writes' : errorMessage(cause);
  return new ClusterError(isFull ? 'E_DISK_LOW' : 'E_FOLDER_UNFIT', `${problems}: ${consequence}`, {
    cause,
    details: { disks: disks.map(({ name, disk }) => ({ node: name, ...disk })) },
    remedies: [...new Set(reports.map(({ remedy }) => remedy))],
  });
}

function checkNodeDirs(plan: NodePlan, root: string | null): DiskProblem | undefined {
  if (root === null) return undefined;
  for (const dir of listMemberDirs(plan)) {
    const path = toHostPath(root, dir);
    const problem = checkDisk(path);
    if (problem !== undefined) return { problem, path, mount: findMountPoint(path) };
  }
  return undefined;
}

async function findLoggedProblem(handle: NodeHandle): Promise<Problem | undefined> {
  const log = (await handle.lastLogLines(logLineCount).catch(() => [])).join('\n');
  return logPatterns.find(([, pattern]) => pattern.test(log))?.[0];
}

/** Builds the `DiskProblem` for a problem that the member reported. Its path is the directory of the Raft log. */
function toDiskProblem(problem: Problem, plan: NodePlan, root: string | null): DiskProblem {
  const [dir] = listMemberDirs(plan);
  if (root === null) return { problem, path: dir };
  const path = toHostPath(root, dir);
  return { problem, path, mount: findMountPoint(path) };
}

function toHostPath(root: string, dir: string): string {
  try {
    return resolveInRoot(root, dir);
  } catch {
    // The node's files cannot be read, so the best guess is the disk of its root.
    return root;
  }
}

/** Returns the directories in which a member keeps its data. The directory of the Raft log comes first. */
function listMemberDirs(plan: NodePlan): readonly [string, ...string[]] {
  return dirsCache.getOrInsertComputed(plan, () => {
    const { dataDir, walDir } = currentDataDirs(plan);
    return walDir === undefined ? [dataDir] : [walDir, dataDir];
  });
}
