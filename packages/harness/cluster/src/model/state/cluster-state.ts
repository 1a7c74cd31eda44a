// A cluster's state on disk, in one directory for each cluster under CORRAL_HOME. Apart from the
// nodes' own files, it mainly holds the plan. Live state is queried from the running daemon.
import {
  chmodSync,
  closeSync,
  constants,
  existsSync,
  fsyncSync,
  mkdtempSync,
  openSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import {
  ClusterError,
  canonicalPath,
  checkRemovable,
  daemonLock,
  errorMessage,
  isOutOfDescriptors,
  makeDirs,
  removeTree,
  systemErrorCode,
  tryOrUndefined,
} from '@corral/kit';
import type { ProcessIdentity } from '@corral/kit';
import type { ClusterPlan } from '../plan/cluster-plan.js';
import { lastLines } from '../logs/last-lines.js';
import { findOwnership, isStagingDir, markerName } from './ownership.js';
import type { Ownership } from './ownership.js';
import {
  findEntry,
  isMissingError,
  listEntries,
  parsePlan,
  readPlanFile,
  readText,
} from './state-files.js';

export { canonicalPath };

export class ClusterState {
  readonly dir: string;
  /** False for a name such as "..", which leads out of the directory of clusters. */
  readonly #isInHome: boolean;

  constructor(home: string, name: string) {
    const clustersDir = join(canonicalPath(home), 'clusters');
    this.dir = join(clustersDir, name);
    this.#isInHome = dirname(this.dir) === clustersDir;
  }

  get name(): string {
    return basename(this.dir);
  }

  /**
   * Whether the cluster exists. A directory that Corral did not create does not count, but an unreadable one
   * does.
   */
  get exists(): boolean {
    // Require the exact case of the name. A file system that ignores case finds the directory of "demo" for
    // "Demo", but Docker would not find the cluster's containers.
    const { dir, name } = this;
    return (
      this.#isInHome &&
      mayBeCluster(dir) &&
      (!/[A-Z]/.test(name) || listEntries(dirname(dir)).includes(name))
    );
  }

  /** Tells whether Corral created the cluster's directory. Throws if the directory cannot be read. */
  get ownership(): Ownership {
    if (this.#isInHome) return findOwnership(this.dir);
    return findEntry(this.dir) === undefined ? 'absent' : 'foreign';
  }

  /**
   * Throws ClusterError E_FOLDER_UNFIT if the cluster's path holds something that Corral did not
   * create. `action` is the verb for the message.
   */
  rejectForeignDir(action: 'create' | 'remove'): void {
    if (this.ownership !== 'foreign') return;
    throw new ClusterError(
      'E_FOLDER_UNFIT',
      `cannot ${action} cluster "${this.name}": ${describeForeignDir(this.dir)}`,
      {
        details: { variable: 'CORRAL_HOME', folder: this.dir },
        remedies: [
          ...(action === 'create' ? (['choose another name'] as const) : []),
          ...foreignDirRemedies,
        ],
      },
    );
  }

  get daemonLog(): string {
    return join(this.dir, 'keeper.log');
  }

  /** The path of the file that holds the last known member list. */
  get membershipFile(): string {
    return join(this.dir, 'members.json');
  }

  /** The path of the file that lists the Node binary and the entry point of the most recently started daemon. */
  get daemonPathsFile(): string {
    return join(this.dir, 'daemon-paths.json');
  }

  /** The path of the file that says from which sources the programs were built when the nodes booted. */
  get buildRecordsFile(): string {
    return join(this.dir, 'build-records.json');
  }

  lastDaemonLogLines(count: number): readonly string[] {
    return lastLines(this.daemonLog, count);
  }

  nodeDir(node: string): string {
    return join(this.dir, 'nodes', node);
  }

  nodeRoot(node: string): string {
    return join(this.nodeDir(node), 'root');
  }

  nodeDevDir(node: string): string {
    return join(this.nodeDir(node), 'dev');
  }

  nodeLogs(node: string): string {
    return join(this.nodeDir(node), 'log');
  }

  /** The log of a discovery service from `--replace` in a process cluster. No node can have this name. */
  get discoveryLog(): string {
    return join(this.nodeLogs('discovery'), 'discovery.log');
  }

  listNodeLogDirs(): readonly string[] {
    return listEntries(join(this.dir, 'nodes')).map((node) => this.nodeLogs(node));
  }

  /**
   * Whether the directory exists and still belongs to the same cluster, even if nodes were added or removed. Throws
   * if the plan is unreadable or damaged.
   */
  matchesPlan({ createdAt, token }: Pick<ClusterPlan, 'createdAt' | 'token'>): boolean {
    try {
      const current = this.readPlan();
      return current.createdAt === createdAt && current.token === token;
    } catch (error) {
      if (isMissingError((error as Error).cause)) return false;
      throw error;
    }
  }

  /** Whether `secret` belongs to the most recently started daemon. Throws if the secret's file is unreadable. */
  matchesSecret(secret: string): boolean {
    try {
      return this.secret() === secret;
    } catch (error) {
      if (isMissingError(error)) return false;
      throw error;
    }
  }

  /** Throws ClusterError E_CONFIG if the plan file is damaged or cannot be read. */
  readPlan(): ClusterPlan {
    const path = join(this.dir, 'plan.json');
    try {
      return parsePlan(readFileSync(path, 'utf8'));
    } catch (error) {
      if (isOutOfDescriptors(error)) throw error;
      const name = basename(this.dir);
      const isLost = systemErrorCode(error) === undefined || isMissingError(error);
      throw new ClusterError(
        'E_CONFIG',
        `the plan of cluster "${name}" cannot be read: ${path}: ${errorMessage(error)}`,
        {
          cause: error,
          remedies: [
            isLost
              ? `corral down ${name}  # removes the cluster, with its data`
              : 'retry when the file can be read; the cluster may be intact',
          ],
        },
      );
    }
  }

  /** Returns undefined if the plan file is missing or damaged. Throws if it cannot be read. */
  findPlan(): ClusterPlan | undefined {
    return readPlanFile(join(this.dir, 'plan.json'));
  }

  writePlan(plan: ClusterPlan): void {
    makeDirs(this.dir, 0o700);
    const path = join(this.dir, 'plan.json');
    writeDurably(`${path}.tmp`, serializePlan(plan));
    renameSync(`${path}.tmp`, path);
  }

  /**
   * Atomically creates a new cluster's directory with its plan. Returns false if the directory
   * already exists, so only one of several concurrent callers succeeds. `creatorPid` is the process
   * that will boot the cluster. A cluster with an `owner` is temporary. A cluster with an incomplete
   * `plan` can only be removed.
   */
  createPlan(plan: Partial<ClusterPlan>, creatorPid: number, owner?: ProcessIdentity): boolean {
    const clustersDir = dirname(this.dir);
    makeDirs(clustersDir, 0o700);
    const stagingDir = mkdtempSync(join(clustersDir, `.${basename(this.dir)}.${creatorPid}.`));
    try {
      writeFileSync(join(stagingDir, markerName), `${creatorPid}\n`, { mode: 0o600 });
      if (owner !== undefined)
        writeFileSync(join(stagingDir, 'owner.json'), JSON.stringify(owner), { mode: 0o600 });
      writeDurably(join(stagingDir, 'plan.json'), serializePlan(plan));
      renameSync(stagingDir, this.dir);
      return true;
    } catch (error) {
      if (['ENOTEMPTY', 'EEXIST', 'ENOTDIR'].includes(systemErrorCode(error) ?? '')) return false;
      throw error;
    } finally {
      removeTree(stagingDir);
    }
  }

  /** The process that created the cluster, which may not have started the daemon yet. */
  get creatorPid(): number {
    return Number(readText(join(this.dir, markerName))) || 0;
  }

  /**
   * The process that owns a temporary cluster, which is removed when that process exits. Undefined for other
   * clusters.
   */
  get owner(): ProcessIdentity | undefined {
    const text = readText(join(this.dir, 'owner.json')) ?? '';
    return tryOrUndefined(() => JSON.parse(text) as ProcessIdentity);
  }

  get isTemporary(): boolean {
    return existsSync(join(this.dir, 'owner.json'));
  }

  /**
   * Whether a test write has ever succeeded. This distinguishes a real cluster from the remains of
   * a failed boot.
   */
  get isVerified(): boolean {
    return findEntry(join(this.dir, 'proven')) !== undefined;
  }

  markVerified(): void {
    writeFileSync(join(this.dir, 'proven'), '', { mode: 0o600 });
  }

  /** Whether a reset has begun to delete data, and has not ended. It may still be running. */
  get hasUnfinishedReset(): boolean {
    return findEntry(join(this.dir, 'resetting')) !== undefined;
  }

  set hasUnfinishedReset(value: boolean) {
    if (value) writeFileSync(join(this.dir, 'resetting'), '', { mode: 0o600 });
    else rmSync(join(this.dir, 'resetting'), { force: true });
  }

  get hasNodeDirs(): boolean {
    return findEntry(join(this.dir, 'nodes')) !== undefined;
  }

  /** Whether a failed boot was kept on disk, because the user wants to inspect it. */
  get isKept(): boolean {
    return findEntry(join(this.dir, 'kept')) !== undefined;
  }

  markKept(): void {
    writeFileSync(join(this.dir, 'kept'), '', { mode: 0o600 });
  }

  /** Whether a test has failed on this cluster, and the user wants to inspect it. No cleanup removes it. */
  get isKeptAfterTest(): boolean {
    return findEntry(join(this.dir, 'kept-after-test')) !== undefined;
  }

  /** Turns the temporary cluster of a test into one that stays until the user removes it. */
  keepAfterTest(): void {
    writeFileSync(join(this.dir, 'kept-after-test'), '', { mode: 0o600 });
    rmSync(join(this.dir, 'owner.json'), { force: true });
  }

  /**
   * Reads the secret of the control socket, which only the daemon and users with access to this
   * directory know. Throws if the directory is gone, or if no daemon has run yet.
   */
  secret(): string {
    return readFileSync(join(this.dir, 'secret'), 'utf8').trim();
  }

  /**
   * Saves the secret of the control socket. Only the daemon that holds the lock may call this. The file is
   * overwritten in place, so that it keeps its owner if root starts the daemon, and so that the write succeeds
   * on a full disk.
   */
  writeSecret(secret: string): void {
    const { O_CREAT, O_WRONLY } = constants;
    const file = openSync(join(this.dir, 'secret'), O_CREAT | O_WRONLY, 0o600);
    try {
      writeSync(file, `${secret}\n`, 0);
    } finally {
      closeSync(file);
    }
  }

  /** Returns the address of the daemon's control socket. */
  socketPath(): string {
    return daemonLock(this.dir).socketPath;
  }

  /**
   * Deletes the cluster's directory. The caller must have created the cluster, read its plan, or checked its
   * `ownership`. The marker file that identifies the directory as Corral's is deleted last, so that Corral
   * still recognizes the directory after an interrupted removal.
   */
  remove(): void {
    checkRemovable(this.dir);
    if (findEntry(this.dir)?.isDirectory() === true) {
      tryOrUndefined(() => chmodSync(this.dir, 0o700));
      for (const name of listEntries(this.dir))
        if (name !== markerName) removeTree(join(this.dir, name));
    }
    removeTree(this.dir);
  }

  /** Deletes everything that a boot created and the nodes wrote. The plan and the addresses are kept. */
  removeNodes(): void {
    for (const name of ['nodes', 'discovery', 'proven']) removeTree(join(this.dir, name));
    removeTree(this.membershipFile);
  }
}

export function describeForeignDir(dir: string): string {
  return `Corral did not create ${dir}, and leaves it alone`;
}

export const foreignDirRemedies = [
  'rename or delete it yourself, if it is in the way',
  'set CORRAL_HOME to a directory that only Corral uses',
] as const;

/**
 * Whether `dir` is Corral's or cannot be read. An unreadable directory may be a cluster, and the commands that
 * use it report the read error.
 */
function mayBeCluster(dir: string): boolean {
  return (tryOrUndefined(() => findOwnership(dir)) ?? 'corral') === 'corral';
}

function serializePlan(plan: Partial<ClusterPlan>): string {
  return `${JSON.stringify(plan, null, 2)}\n`;
}

/** Writes with fsync, because the cluster would be lost if a host crash left its plan empty. */
function writeDurably(path: string, text: string): void {
  const file = openSync(path, 'w', 0o600);
  try {
    writeFileSync(file, text);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}

/**
 * Lists the names of the clusters in `home`, omitting directories that Corral did not create. Throws if the
 * directory of clusters cannot be read.
 */
export function listClusters(home: string): string[] {
  const clustersDir = join(home, 'clusters');
  if (findEntry(clustersDir) === undefined) return [];
  return readdirSync(clustersDir)
    .filter((name) => !name.startsWith('.') && mayBeCluster(join(clustersDir, name)))
    .sort();
}

/**
 * Returns the plans of all clusters in `home`, and skips unreadable plans. A new cluster may therefore pick a
 * skipped cluster's addresses, and only notice the conflict when it uses them.
 */
export function readPlans(home: string): readonly ClusterPlan[] {
  return listClusters(home).flatMap((name) => {
    try {
      return [new ClusterState(home, name).readPlan()];
    } catch (error) {
      if (error instanceof ClusterError) return [];
      throw error;
    }
  });
}

/** Lists the temporary directories in which `createPlan` prepares a cluster before it renames them. */
export function listStagingDirs(
  home: string,
): readonly { readonly path: string; readonly creatorPid: number }[] {
  const clustersDir = join(home, 'clusters');
  return listEntries(clustersDir).flatMap((name) => {
    const [, creatorPid] = /^\.[^.]+\.(\d+)\.[a-zA-Z\d]{6}$/.exec(name) ?? [];
    const path = join(clustersDir, name);
    return creatorPid !== undefined && isStagingDir(path)
      ? [{ path, creatorPid: Number(creatorPid) }]
      : [];
  });
}
