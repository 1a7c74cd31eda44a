// Finds a real etcd binary on the host (not Corral's implementation) that is recent enough to run
// as a cluster member.
import { execFile } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { basename, isAbsolute, join } from 'node:path';
import { promisify } from 'node:util';
import { ClusterError, errorMessage, etcdShimDirectory, isExecutableFile } from '@corral/kit';
import type { ClusterPlan, ClusterSpec, RealEtcd } from '../../model/plan/cluster-plan.js';
import { checkSettingNames } from '../../model/store-settings/check-settings.js';
import { suggestCorralStore, suggestUp } from '../../model/planner/up-command.js';
import type { Environment } from '../../model/runtime/provider.js';
import { findHostEtcd } from '../../model/plan/replacements.js';

const versionMin = { major: 3, minor: 4 };
const defaultPath = '/usr/local/bin:/usr/bin:/bin';
const execTimeoutMs = 10_000;

/**
 * Returns the store from `--replace`, or else the first suitable etcd on PATH. Throws ClusterError
 * E_UNSUPPORTED_SYSTEM if there is none.
 */
export async function findEtcd(spec: ClusterSpec, { PATH }: Environment): Promise<RealEtcd> {
  const replacement = spec.replace?.['kv-raft'];
  if (replacement !== undefined) return { file: replacement, version: '' };
  const rejections: string[] = [];
  for (const file of findOnPath(PATH ?? defaultPath, 'etcd')) {
    const result = await inspectEtcd(file);
    if (typeof result !== 'string') {
      if (spec.set !== undefined) await checkFlags(spec, result);
      return result;
    }
    rejections.push(`${file} ${result}`);
  }
  const { major, minor } = versionMin;
  const details = rejections.length === 0 ? 'none was found on PATH' : rejections.join(', ');
  const message = `--store etcd needs a real etcd, ${major}.${minor} or later, on this machine: ${details}`;
  throw new ClusterError('E_UNSUPPORTED_SYSTEM', message, {
    remedies: [
      process.platform === 'darwin'
        ? 'install it with Homebrew: brew install etcd'
        : 'sudo apt-get install etcd-server  # on Debian and Ubuntu',
      suggestUp(spec, {
        prefix: 'PATH=/PATH/TO/ETCD:$PATH ',
        suffix: '  # uses an etcd from another directory',
      }),
      suggestCorralStore(spec),
    ],
  });
}

/** Throws ClusterError E_CONFIG if the spec has a setting that this etcd does not support. */
export async function checkFlags(spec: ClusterSpec, { file, version }: RealEtcd): Promise<void> {
  const options = { timeout: execTimeoutMs, env: {} };
  const { stdout } = await promisify(execFile)(file, ['--help'], options);
  const flags = [...stdout.matchAll(/^\s+--([\w-]+)/gm)].map(([, name = '']) => name);
  checkSettingNames(spec, { flags, etcdName: `etcd ${version}` }, (set) =>
    suggestUp({ ...spec, set }),
  );
}

/**
 * Throws ClusterError E_UNSUPPORTED_SYSTEM if the cluster's etcd binary is gone. A cluster keeps
 * using the binary that it was first booted with.
 */
export function requireEtcd(plan: Pick<ClusterPlan, 'name' | 'etcd' | 'replace'>): void {
  const etcd = findHostEtcd(plan);
  if (etcd === undefined || isExecutableFile(etcd.file)) return;
  const message = `"${plan.name}" runs ${describeEtcd(etcd)}, but that binary is missing or not executable`;
  throw new ClusterError('E_UNSUPPORTED_SYSTEM', message, {
    remedies: [`put etcd ${etcd.version} or later, or a symlink to it, at ${etcd.file}`],
  });
}

export function describeEtcd({ file, version }: RealEtcd): string {
  return `etcd ${version} (${file})`;
}

/** Runs an etcd binary to read its version. Returns a string with the reason if the binary is unsuitable. */
async function inspectEtcd(file: string): Promise<RealEtcd | string> {
  let output: string;
  try {
    const options = { timeout: execTimeoutMs, env: {} };
    output = (await promisify(execFile)(file, ['--version'], options)).stdout;
  } catch (error) {
    return `cannot be run (${errorMessage(error).split('\n')[0] ?? ''})`;
  }
  const [, version = '', major = '', minor = ''] =
    /^etcd Version: ((\d+)\.(\d+)\.\S+)/m.exec(output) ?? [];
  if (version === '') return 'is not etcd';
  // Recognize Corral's etcd by its lack of a real Go version.
  if (!/^Go Version: go\d/m.test(output)) return "is Corral's etcd";
  const isRecentEnough =
    Number(major) > versionMin.major ||
    (Number(major) === versionMin.major && Number(minor) >= versionMin.minor);
  return isRecentEnough ? { file, version } : `is ${version}`;
}

/**
 * Lists the executables with this name in the directories of `path`. Each file appears once, even if PATH
 * directories are symlinks to each other.
 */
function findOnPath(path: string, name: string): readonly string[] {
  const files = path
    .split(':')
    .filter((dir) => isAbsolute(dir) && basename(dir) !== etcdShimDirectory)
    .map((dir) => join(dir, name))
    .filter(isExecutableFile);
  return [...Map.groupBy(files, (file) => realpathSync(file)).values()].flatMap((paths) =>
    paths.slice(0, 1),
  );
}
