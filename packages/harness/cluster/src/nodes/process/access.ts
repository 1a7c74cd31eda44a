// User access to a process node. Commands run with the node's environment, in its root directory,
// and see its files in place of the host's. Logs are read from files.
import { existsSync, readdirSync, mkdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { ClusterError, errorMessage, shellQuote } from '@corral/kit';
import { controlSocketEnvVar } from '@corral/units';
import type {
  AccessOptions,
  Stdio,
  FileAccess,
  LogQuery,
  LogSource,
  NodeAccess,
  RunOptions,
  SshTarget,
} from '../access/access.js';
import { lastLines } from '../../model/logs/last-lines.js';
import { codeBinDir } from '../../model/installation/code-files.js';
import type { Environment } from '../../model/runtime/provider.js';
import {
  findInstallation,
  hostEnvironment,
  withoutFleetctlVariables,
} from '../../model/installation/installation.js';
import type { ProgramPaths } from '../../model/installation/installation.js';
import { nameFlag } from '../../model/status/missing-nodes.js';
import { listHostsEntries } from '../../model/store-settings/etcd-plan.js';
import { etcdctlVariables } from '../../model/store-settings/observed-store.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { notRunningError, runWithStdio } from '../access/run-on-host.js';
import { createFileAccess } from '../access/host-files.js';
import { runWithHostFiles } from './host-fallback/host-fallback.js';
import { LogTail } from './log-tail.js';
import type { NamespaceProcess } from './sandbox/namespaces.js';
import {
  fleetEnvironment,
  caCertPath,
  nodeEnvironment,
  controlSocketPath,
} from './environment/node-environment.js';
import { ensureNodeDirs } from './sandbox/node-root.js';
import { isVisibleInSession, createSessionSandbox } from './sandbox/session-sandbox.js';
import type { UserContext } from './sandbox/session-sandbox.js';
import { nodeDevDir } from './environment/mapping.js';
import { powerPrograms, writePrograms } from './sandbox/shims.js';
import { linuxRemedies } from '../../model/plan/bare-limits.js';
import { requireSource } from '../../model/mounts/check-mounts.js';
import type { MountRule } from '../../model/plan/cluster-plan.js';
import { selectRules } from '../../model/plan/node-rules.js';
import { rejectCopyInMount } from './host-mounts.js';
import { findHostEtcd } from '../../model/plan/replacements.js';

type SessionOptions = RunOptions & { readonly isShell?: boolean; readonly extraEnv?: Environment };

export class ProcessAccess implements NodeAccess {
  readonly node: string;
  readonly files: FileAccess;
  readonly logPlace: string;
  readonly #options: AccessOptions;
  readonly #root: string;
  readonly #logDir: string;
  readonly #mounts: readonly MountRule[];

  constructor(options: AccessOptions) {
    const { state, node } = options;
    this.#options = options;
    this.node = node.name;
    this.#root = node.root ?? state.nodeRoot(node.name);
    this.#logDir = state.nodeLogs(node.name);
    const nodePlan = options.plan.nodes.find(({ name }) => name === node.name);
    this.#mounts = nodePlan === undefined ? [] : selectRules(options.plan.mount, nodePlan);
    const files = createFileAccess(this.#root, `${node.name}:`);
    this.files = {
      ...files,
      kindOf: (path, kindOptions) => {
        rejectCopyInMount(this.#root, path, this.#mounts);
        // Create the standard directories, such as /tmp. A node that has only run Corral's own programs lacks
        // them.
        if (options.plan.portBlock === undefined && existsSync(this.#root))
          ensureNodeDirs(this.#root);
        return files.kindOf(path, kindOptions);
      },
    };
    this.logPlace = this.#logFile(storeUnit);
  }

  run(args: readonly string[], stdio: Stdio, options: RunOptions = {}): Promise<number> {
    return this.#run(args, stdio, options);
  }

  /** Runs the caller's $SHELL. If the shell allows it, the prompt starts with the node's name. */
  shell(stdio: Stdio, options: RunOptions = {}): Promise<number> {
    const shell = this.#options.environment['SHELL'] ?? '';
    const file = shell === '' ? '/bin/sh' : shell;
    const shellOptions = { ...options, isShell: true };
    return basename(file) === 'bash'
      ? this.#run([file, '--rcfile', this.#writeBashrc()], stdio, shellOptions)
      : this.#run([file], stdio, { ...shellOptions, extraEnv: { PS1: `[${this.node}] \\$ ` } });
  }

  loggedUnits(): Promise<readonly string[]> {
    const files = existsSync(this.#logDir) ? readdirSync(this.#logDir) : [];
    const logs = files.filter((file) => file.endsWith('.log'));
    return Promise.resolve(logs.map((file) => basename(file, '.log')));
  }

  log({ unit, ...history }: LogQuery): LogSource {
    return new LogTail(this.node, this.#logFile(unit), history);
  }

  lastLines(unit: string, count: number): Promise<readonly string[]> {
    return Promise.resolve(lastLines(this.#logFile(unit), count));
  }

  ssh(): Promise<SshTarget> {
    const { plan } = this.#options;
    return Promise.reject(
      new ClusterError('E_NODE_LACKS', 'process nodes have no sshd', {
        remedies:
          plan.portBlock === undefined
            ? [`corral shell ${this.node}${nameFlag(plan.name)}`]
            : linuxRemedies,
      }),
    );
  }

  dockerHost(): Promise<string> {
    return Promise.reject(
      new ClusterError(
        'E_NODE_LACKS',
        `${this.node} has no Docker daemon: process nodes cannot run one`,
        { remedies: ['corral up OTHER-NAME --runtime docker  # boots container nodes, which can'] },
      ),
    );
  }

  #logFile(unit: string): string {
    return join(this.#logDir, `${unit}.log`);
  }

  async #run(
    args: readonly string[],
    stdio: Stdio,
    { host, isShell = false, extraEnv }: SessionOptions,
  ): Promise<number> {
    const { node, plan, environment } = this.#options;
    if (plan.portBlock !== undefined) {
      const message = `cannot run a command on ${node.name}: on this system, the members of a temporary cluster are plain processes without a shell`;
      throw new ClusterError('E_NODE_LACKS', message, { remedies: linuxRemedies });
    }
    if (node.state !== 'running') throw notRunningError(node, plan.name);
    const binDir = writeProgramWrappers(this.#ensureShellDir(), findInstallation().programs);
    const env = {
      ...hostEnvironment(
        withoutFleetctlVariables(environment),
        codeBinDir(nodeDevDir(this.#root)),
        binDir,
      ),
      ...this.#nodeEnvironment(),
      ...extraEnv,
    };
    const [root, where] = [this.#root, `on ${node.name}`];
    const runUnsandboxed = (streams: Stdio): Promise<number> =>
      runWithStdio(args, streams, { cwd: root, env: { ...env, ...fleetEnvironment(root) }, where });
    if (host === true) return runUnsandboxed(stdio);
    const user = this.#userContext(env);
    const sandbox = await this.#createSandbox(args[0] ?? '', user);
    if ('reason' in sandbox) {
      const fallback = { node: node.name, root, user, reason: sandbox.reason, args, isShell };
      return runWithHostFiles(fallback, stdio, runUnsandboxed);
    }
    try {
      const by = [...sandbox.enterCommand, '--'];
      const fullEnv = { ...env, ...fleetEnvironment('/') };
      return await runWithStdio(args, stdio, { cwd: root, env: fullEnv, where, by });
    } finally {
      sandbox.kill();
    }
  }

  #userContext(environment: Environment): UserContext {
    const { folder: installDir } = findInstallation();
    const directories = [
      this.#options.state.dir,
      dirname(process.execPath),
      ...(installDir === undefined ? [] : [installDir]),
    ];
    return { environment, directories };
  }

  /**
   * Creates the namespaces in which a command sees the node's files instead of the host's. Returns
   * a reason if the program exists only on the host, or if the namespaces cannot be created.
   */
  async #createSandbox(
    program: string,
    user: UserContext,
  ): Promise<NamespaceProcess | { readonly reason: string }> {
    const { node, plan, state } = this.#options;
    const nodeDir = dirname(this.#root);
    // Report a missing mount source now. Otherwise creating the sandbox would fail, and the command would run
    // with the host's files.
    for (const mount of this.#mounts) requireSource(mount);
    if (!isVisibleInSession(program, nodeDir, user, this.#mounts)) {
      return { reason: `${program} exists only on the host` };
    }
    const rootPlan = {
      nodeDir,
      hostname: node.hostname,
      address: node.address,
      hosts: listHostsEntries(plan, node.name, plan.nodes),
      etcd: findHostEtcd(plan)?.file,
      programs: findInstallation().programs,
      nodeBinary: process.execPath,
      caCertFile: caCertPath(state.dir),
      hostMounts: this.#mounts,
    };
    return createSessionSandbox(rootPlan, user).catch((error: unknown) => ({
      reason: errorMessage(error),
    }));
  }

  /**
   * Returns the node's environment variables for a user's command. They make Corral's programs connect to
   * other nodes through this node's links, so that link faults affect these programs too.
   */
  #nodeEnvironment(): Environment {
    const { plan, state, node } = this.#options;
    const nodePlan = plan.nodes.find((candidate) => candidate.name === node.name);
    const unitEnv =
      nodePlan === undefined
        ? {}
        : {
            ...nodeEnvironment({ plan, node: nodePlan, clusterDir: state.dir }),
            ...etcdctlVariables(nodePlan),
          };
    return {
      ...unitEnv,
      [controlSocketEnvVar]: controlSocketPath(this.#root),
      CORRAL_NAME: plan.name,
      // Unset this marker. If it were inherited, CORRAL_NAME would seem to have been set by `corral env`.
      CORRAL_ENV_NAME: undefined,
      CORRAL_NODE_NAME: node.name,
    };
  }

  #ensureShellDir(): string {
    const dir = join(this.#options.state.dir, 'shell');
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    return dir;
  }

  /**
   * Writes the rc file for a bash on the node, and returns its path. The file sets the prompt after loading
   * ~/.bashrc, so that the user's settings cannot override the prompt.
   */
  #writeBashrc(): string {
    const path = join(this.#ensureShellDir(), 'bashrc');
    writeFileSync(
      path,
      '[ -f ~/.bashrc ] && . ~/.bashrc\nPS1="[$CORRAL_NODE_NAME] ${PS1-\\\\$ }"\n',
      { mode: 0o600 },
    );
    return path;
  }
}

/**
 * Writes wrapper scripts for Corral's programs to `dir`/bin, and returns that directory. Add it
 * only to the PATH of commands on a node. On the host, some wrappers would shadow system programs.
 */
function writeProgramWrappers(dir: string, programs: ProgramPaths): string {
  const binDir = join(dir, 'bin');
  const wrappers = Object.entries(programs).map(([name, file]) => {
    const command = [process.execPath, file].map(shellQuote).join(' ');
    return [name, `#!/bin/sh\nexec ${command} "$@"\n`] as const;
  });
  const powerCommands = powerPrograms(join(binDir, 'systemctl'));
  writePrograms(binDir, { ...powerCommands, ...Object.fromEntries(wrappers) });
  return binDir;
}
