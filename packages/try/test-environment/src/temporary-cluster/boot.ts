// Boots the temporary cluster of `corral run` and `corral try`, which exists only while the command
// runs.
import { randomBytes } from 'node:crypto';
import {
  Cluster,
  explainSource,
  homeAllowsPrograms,
  isCentral,
  resolveSpec,
} from '@corral/cluster';
import {
  ClusterError,
  UsageError,
  checkSearchPathEntry,
  findTool,
  readPorts,
  shellQuote,
  withUserPath,
} from '@corral/kit';
import type { ClusterFile } from '@corral/cluster';
import { parseOptions, pickOptions, toArguments } from '@corral/cluster/options';
import type { Context } from '../context/context.js';
import { readEnvTemplates } from '../options/env-templates.js';

/**
 * The command-line flags that configure the temporary cluster. At run time, the object also holds the command's
 * other cluster options, which only `pickOptions` reads.
 */
export type BootFlags = {
  readonly quiet?: boolean;
  /** `config` is the path of a cluster file, and `file` holds its contents. */
  readonly config?: string;
  readonly file?: ClusterFile;
  readonly central?: string;
  readonly port?: readonly string[];
  readonly allowHostEtcd?: boolean;
  readonly env?: readonly string[];
  /** The test command connects to the store over TLS. */
  readonly tls?: boolean;
  /** The files of the server's certificate and key. They imply `tls`. */
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  /** The test command is a client of a Kubernetes API server. */
  readonly kubernetes?: boolean;
  readonly controllers?: boolean;
};

export const etcdClientPort = 2379;
/**
 * Alternative ports for the members. They leave etcd's default ports free, so that a test can listen on
 * 0.0.0.0:2379.
 */
const sparePorts = { client: 6479, peer: 6480 };

/** Formats the flags as command-line arguments. If given, `options` replaces the cluster options in `flags`. */
export function formatBootFlags(flags: BootFlags, options = pickOptions(flags)): readonly string[] {
  return [
    ...(flags.config === undefined ? [] : [`--config ${shellQuote(flags.config)}`]),
    // Take `--port` from `flags`, because the cluster's own ports may differ from those that the user passed.
    ...toArguments({ ...options, port: undefined }),
    ...toArguments({ port: flags.port }),
    ...(flags.env ?? []).map((value) => `--env ${shellQuote(value)}`),
    ...(['tls', 'kubernetes', 'controllers'] as const).flatMap((name) =>
      flags[name] === true ? `--${name}` : [],
    ),
    ...(flags.tlsCert === undefined ? [] : [`--tls-cert ${shellQuote(flags.tlsCert)}`]),
    ...(flags.tlsKey === undefined ? [] : [`--tls-key ${shellQuote(flags.tlsKey)}`]),
  ];
}

export function checkBootFlags(flags: BootFlags): void {
  const { tls, tlsCert, tlsKey, kubernetes, controllers, port, env } = flags;
  const hasAddressFlag = [readPorts(port) ?? [], readEnvTemplates(env)].flat().length > 0;
  if (hasAddressFlag && kubernetes === true) {
    throw new UsageError(
      `${port === undefined ? '--env' : '--port'} only applies to etcd clients; with --kubernetes, tests find the API server through KUBECONFIG`,
    );
  }
  if (controllers === true && kubernetes !== true) {
    throw new UsageError('--controllers requires --kubernetes');
  }
  if (tls === true && kubernetes === true) {
    throw new UsageError(
      (tlsCert ?? tlsKey) === undefined
        ? '--tls only applies to etcd clients; remove it, because the API server always uses TLS'
        : "--tls-cert and --tls-key only apply to etcd clients; remove them, because KUBECONFIG contains the API server's CA",
    );
  }
  if ((tlsCert === undefined) !== (tlsKey === undefined)) {
    throw new UsageError(
      tlsKey === undefined ? '--tls-cert requires --tls-key' : '--tls-key requires --tls-cert',
    );
  }
}

/**
 * Returns each member's own client URL. These URLs bypass the client proxy, so faults on the `client` link do
 * not affect them.
 */
export async function directMemberUrls(cluster: Cluster): Promise<readonly string[]> {
  const { nodes } = await cluster.status({ units: false });
  return nodes.filter(isCentral).flatMap(({ clientUrls }) => clientUrls.slice(0, 1));
}

/**
 * Throws ClusterError E_PROGRAM_MISSING if the command is not on PATH. Call it before booting the
 * cluster, so that a typo is reported quickly.
 */
export function requireProgram(
  [file = '']: readonly string[],
  { environment }: Pick<Context, 'environment'>,
): void {
  if (file.includes('/') || findTool(file, withUserPath(environment), []) !== undefined) return;
  throw new ClusterError('E_PROGRAM_MISSING', `command not found: ${file}`);
}

/**
 * Boots a temporary cluster with a random name. `ports` are the localhost ports for the cluster daemon to
 * listen on.
 */
export async function bootTemporaryCluster(
  commandName: 'run' | 'try',
  flags: BootFlags,
  context: Context,
  ports?: readonly number[],
): Promise<Cluster> {
  const { home, environment, signal } = context;
  const name = `${commandName}-${randomBytes(3).toString('hex')}`;
  const { file } = flags;
  const request = { ...parseOptions(pickOptions(flags)), name, ports };
  const resolved = await resolveSpec({ caller: 'run', request, file, environment });
  // Do not use bare nodes or spare ports with a cluster file. The file may have cloud-configs, which need full
  // nodes and choose their own ports.
  const isPlainProcess = resolved.spec.runtime === 'process' && file === undefined;
  const spec = {
    ...resolved.spec,
    isBare: isPlainProcess && process.platform !== 'linux',
    memberPorts: isPlainProcess && canUseSparePorts(commandName, flags) ? sparePorts : undefined,
  };
  // Reject a `home` that cannot appear in a list of paths, because paths under it go into PATH and KUBECONFIG.
  checkSearchPathEntry(home);
  if (!homeAllowsPrograms(home)) {
    context.printErr(
      `corral: ${home} is mounted noexec, so the tests cannot start Corral's etcd or use envtest. If they need to, set CORRAL_HOME to another directory\n`,
    );
  }
  context.onLeave({
    undoing: `Removing the cluster "${name}"`,
    hint: 'the cluster removes itself. To remove the temporary files: corral gc',
  });
  const progress = context.createProgress(`corral ${commandName}`);
  const cluster = await Cluster.up({
    home,
    environment,
    signal,
    spec,
    isTemporary: true,
    onProgress: (event) =>
      progress.on(
        event.kind === 'warning' ? { ...event, text: withoutCloudConfigAdvice(event.text) } : event,
      ),
  })
    .catch((error: unknown) => {
      throw explainSource(error, resolved);
    })
    .finally(() => progress.close());
  const { etcd } = cluster.plan;
  if (etcd !== undefined && flags.quiet !== true) {
    context.printErr(`corral: the members run etcd ${etcd.version} (${etcd.file})\n`);
  }
  return cluster;
}

/** Removes the advice to change the cloud-config from a warning, because a temporary cluster usually has none. */
function withoutCloudConfigAdvice(warning: string): string {
  return warning.replace(/\. Set [^.]* cloud-config$/, '');
}

/**
 * Whether the members may listen on `sparePorts` instead of etcd's default ports. Under `corral try` they may,
 * because the tests never get the members' addresses. Under `corral run`, the tests do get them, and may
 * combine a member's host with port 2379, unless `--port` says that they use another port.
 */
function canUseSparePorts(commandName: 'run' | 'try', { port }: BootFlags): boolean {
  return commandName === 'try' || readPorts(port)?.includes(etcdClientPort) === false;
}
