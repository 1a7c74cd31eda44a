// A cluster's state on disk, in one directory for each cluster under CORRAL_HOME. Apart from the
// nodes' own files, it mainly holds the plan. Live state is queried from the running daemon.
import {
  closeSync,
  constants,
  existsSync,
  fsyncSync,
  mkdirSync,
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
  daemonLock,
  errorMessage,
  removeTree,
  systemErrorCode,
} from '@corral/kit';
import type { ProcessIdentity } from '@corral/kit';
import type { ClusterPlan } from '../plan/cluster-plan.js';
import { lastLines } from '../logs/last-lines.js';

export { canonicalPath };

export class ClusterState {
  readonly dir: string;

  constructor(home: string, name: string) {
    this.dir = join(canonicalPath(home), 'clusters', name);
  }

  get name(): string {
    return basename(this.dir);
  }

  get exists(): boolean {
    // A file system that ignores case finds the directory of "demo" for "Demo", but Docker would
    // not find its containers.
    const { dir, name } = this;
    return existsSync(dir) && (!/[A-Z]/.test(name) || readdirSync(dirname(dir)).includes(name));
  }

  get daemonLog(): string {
    return join(this.dir, 'keeper.log');
  }

  /** Holds the last known member list. */
  get membershipFile(): string {
    return join(this.dir, 'members.json');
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

  nodeLogs(node: string): string {
    return join(this.nodeDir(node), 'log');
  }

  /** Whether the directory exists and still belongs to the same cluster, even if nodes were added or removed. */
  matchesPlan({ createdAt, token }: Pick<ClusterPlan, 'createdAt' | 'token'>): boolean {
    try {
      const current = this.readPlan();
      return current.createdAt === createdAt && current.token === token;
    } catch {
      return false;
    }
  }

  /** Throws ClusterError E_CONFIG if the plan file is damaged. */
  readPlan(): ClusterPlan {
    const path = join(this.dir, 'plan.json');
    try {
      const plan = JSON.parse(readFileSync(path, 'utf8')) as Partial<ClusterPlan>;
      if (plan.schema !== 1 || !Array.isArray(plan.nodes))
        throw new Error('it is not a cluster plan');
      return { ...plan, runtime: plan.runtime ?? 'process' } as ClusterPlan;
    } catch (error) {
      const name = basename(this.dir);
      throw new ClusterError(
        'E_CONFIG',
        `the plan of cluster "${name}" cannot be read: ${path}: ${errorMessage(error)}`,
        { cause: error, remedies: [`corral down ${name}  # removes the cluster, with its data`] },
      );
    }
  }

  writePlan(plan: ClusterPlan): void {
    mkdirSync(this.dir, { recursive: true, mode: 0o700 });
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
    mkdirSync(clustersDir, { recursive: true, mode: 0o700 });
    const stagingDir = mkdtempSync(join(clustersDir, `.${basename(this.dir)}.${creatorPid}.`));
    try {
      writeFileSync(join(stagingDir, 'maker'), `${creatorPid}\n`, { mode: 0o600 });
      if (owner !== undefined)
        writeFileSync(join(stagingDir, 'owner.json'), JSON.stringify(owner), { mode: 0o600 });
      writeDurably(join(stagingDir, 'plan.json'), serializePlan(plan));
      renameSync(stagingDir, this.dir);
      return true;
    } catch (error) {
      if (['ENOTEMPTY', 'EEXIST'].includes(systemErrorCode(error) ?? '')) return false;
      throw error;
    } finally {
      rmSync(stagingDir, { recursive: true, force: true });
    }
  }

  /** The process that created the cluster, which may not have started the daemon yet. */
  get creatorPid(): number {
    const path = join(this.dir, 'maker');
    return existsSync(path) ? Number(readFileSync(path, 'utf8')) : 0;
  }

  /** The process with which a temporary cluster ends. Undefined for other clusters. */
  get owner(): ProcessIdentity | undefined {
    try {
      return JSON.parse(readFileSync(join(this.dir, 'owner.json'), 'utf8')) as ProcessIdentity;
    } catch {
      return undefined;
    }
  }

  get isTemporary(): boolean {
    return existsSync(join(this.dir, 'owner.json'));
  }

  /**
   * Whether a test write has ever succeeded. This distinguishes a real cluster from the remains of
   * a failed boot.
   */
  get isVerified(): boolean {
    return existsSync(join(this.dir, 'proven'));
  }

  markVerified(): void {
    writeFileSync(join(this.dir, 'proven'), '', { mode: 0o600 });
  }

  /** Whether a failed boot was kept on disk, because the user wants to inspect it. */
  get isKept(): boolean {
    return existsSync(join(this.dir, 'kept'));
  }

  markKept(): void {
    writeFileSync(join(this.dir, 'kept'), '', { mode: 0o600 });
  }

  /**
   * Reads the secret of the control socket, which only the daemon and users with access to this
   * directory know. Throws if the directory is gone, or if no daemon has run yet.
   */
  secret(): string {
    return readFileSync(join(this.dir, 'secret'), 'utf8').trim();
  }

  /**
   * Only the daemon that holds the lock may call this. The file is overwritten in place, so that it
   * keeps its owner if root starts the daemon, and so that the write succeeds on a full disk.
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

  remove(): void {
    removeTree(this.dir);
  }

  /** Deletes everything that a boot created and the nodes wrote. The plan and the addresses are kept. */
  removeNodes(): void {
    for (const name of ['nodes', 'discovery', 'proven']) removeTree(join(this.dir, name));
    removeTree(this.membershipFile);
  }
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

export function listClusters(home: string): string[] {
  const clustersDir = join(home, 'clusters');
  if (!existsSync(clustersDir)) return [];
  return readdirSync(clustersDir)
    .filter((name) => !name.startsWith('.'))
    .sort();
}

/**
 * Skips unreadable plans. A new cluster may therefore pick a skipped cluster's addresses, and only
 * notice when it uses them.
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

/** The staging directories come from `createPlan`. */
export function listStagingDirs(
  home: string,
): readonly { readonly path: string; readonly creatorPid: number }[] {
  const clustersDir = join(home, 'clusters');
  if (!existsSync(clustersDir)) return [];
  return readdirSync(clustersDir)
    .filter((name) => name.startsWith('.'))
    .map((name) => ({ path: join(clustersDir, name), creatorPid: Number(name.split('.')[2]) }));
}
