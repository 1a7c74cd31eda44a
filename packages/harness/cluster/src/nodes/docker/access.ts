// User access to a container node. Commands run as root through Docker exec, and logs come from the
// node's journal. The connection to the Docker daemon is opened on first use.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterError, toSpawnableArgs } from '@corral/kit';
import { connectEngine, engineErrorMessage } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import type Docker from 'dockerode';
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
import { engineVariables } from '../../model/plan/cluster-plan.js';
import { nameFlag } from '../../model/status/missing-nodes.js';
import { etcdctlVariables } from '../../model/store-settings/observed-store.js';
import {
  programMissingError,
  notRunningError,
  programNotRunnableError,
} from '../access/run-on-host.js';
import { DockerFiles } from './exec/files.js';
import { Journal } from './exec/journal.js';
import { clusterLabels, resourceName, toClusterKey } from './engine/labels.js';
import { leafCgroupWrapper } from './container/node-container.js';
import { sshPort } from './published-ports.js';
import { execStreaming, isTerminal } from './exec/streaming-exec.js';
import { selectRules } from '../../model/plan/node-rules.js';

const [notFoundCode, notExecutableCode] = [127, 126];
const dockerPort = 2375;
/**
 * Looks up the program `$1` as shells do. Exits with 127 if it is missing, and with 126 if it is
 * not executable.
 */
const lookupScript =
  'found=$(command -v -- "$1" 2>/dev/null) || exit 127; case $found in */*) ' +
  '[ -e "$found" ] || exit 127; { [ -x "$found" ] && [ ! -d "$found" ]; } || exit 126;; esac; ';
const profileScript = '[ ! -r /etc/profile.d/corral.sh ] || . /etc/profile.d/corral.sh; ';

export class DockerAccess implements NodeAccess {
  readonly node: string;
  readonly files: FileAccess;
  readonly logPlace: string;
  readonly #options: AccessOptions;
  readonly #journal: Journal;
  #engine: Promise<Engine> | undefined;

  constructor(options: AccessOptions) {
    const { node, plan, state } = options;
    this.#options = options;
    this.node = node.name;
    this.logPlace = `corral logs ${node.name}${nameFlag(plan.name)}`;
    const commonOptions = {
      node: node.name,
      isRunning: node.state === 'running',
      container: () => this.#getContainer(),
    };
    const disks = plan.nodes
      .flatMap((nodePlan) => (nodePlan.name === node.name ? selectRules(plan.disk, nodePlan) : []))
      .map(({ path }) => path);
    this.files = new DockerFiles({ ...commonOptions, disks });
    this.#journal = new Journal({
      ...commonOptions,
      labels: clusterLabels(toClusterKey(state)),
      docker: async () => (await this.#connect()).docker,
    });
  }

  async run(args: readonly string[], stdio: Stdio, options?: RunOptions): Promise<number> {
    rejectHostOption(this.node, options);
    const code = await this.#exec(`${profileScript}${lookupScript}exec "$@"`, args, stdio, '/');
    if (code !== notFoundCode && code !== notExecutableCode) return code;
    // Exit codes 126 and 127 can come from the lookup or from the program itself. Run the lookup
    // alone to find out which.
    const withoutStdin = { ...stdio, stdin: undefined };
    const lookupCode = await this.#exec(
      `${profileScript}${lookupScript}`,
      args.slice(0, 1),
      withoutStdin,
      '/',
    );
    const location = `on ${this.node}`;
    if (lookupCode === notFoundCode) throw programMissingError(args[0] ?? '', location);
    if (lookupCode === notExecutableCode)
      throw programNotRunnableError(args[0] ?? '', location, 'EACCES');
    return code;
  }

  async shell(stdio: Stdio, options?: RunOptions): Promise<number> {
    rejectHostOption(this.node, options);
    return this.#exec('exec "$@"', ['bash', '-l'], stdio, '/root');
  }

  loggedUnits(): Promise<readonly string[]> {
    return this.#journal.units();
  }

  log(query: LogQuery): LogSource {
    return this.#journal.open(query);
  }

  /** Returns each unit's log by the unit's name, and the whole journal as `journal`. */
  readAllLogs(): Promise<ReadonlyMap<string, Buffer>> {
    return this.#journal.readAll();
  }

  lastLines(unit: string, count: number): Promise<readonly string[]> {
    return this.#journal.lastLines(unit, count);
  }

  async ssh(): Promise<SshTarget> {
    const { state, plan, node } = this.#options;
    const nodePlan = plan.nodes.find(({ name }) => name === node.name);
    const containerPort = nodePlan === undefined ? 22 : sshPort(nodePlan);
    const port = await this.#findPublishedPort(containerPort, 'its sshd cannot be reached');
    const sshDir = join(state.dir, 'ssh');
    const keyFile = join(sshDir, 'id_ed25519');
    return {
      host: '127.0.0.1',
      port,
      user: 'core',
      identityFile: existsSync(keyFile) ? keyFile : undefined,
      knownHostsFile: join(sshDir, 'known_hosts'),
      // Include the container ID, because a node that was removed and added again has a new host key.
      alias: `${plan.name}.${node.name}.${(node.container ?? '').slice(0, 12)}`,
    };
  }

  async dockerHost(): Promise<string> {
    const reason = 'the node has no Docker daemon listening on it';
    return `tcp://127.0.0.1:${await this.#findPublishedPort(dockerPort, reason)}`;
  }

  /**
   * Returns the host port on 127.0.0.1 that forwards to the node's `port`. Throws ClusterError
   * E_NODE_LACKS if the port is not published.
   */
  async #findPublishedPort(port: number, reason: string): Promise<number> {
    const { node, plan } = this.#options;
    if (node.state !== 'running') throw notRunningError(node, plan.name);
    const { NetworkSettings: settings } = await (await this.#getContainer()).inspect();
    // dockerode's types omit that a port's bindings can be null.
    const ports: Readonly<Record<string, readonly { readonly HostPort: string }[] | null>> =
      settings.Ports;
    const [binding] = ports[`${port}/tcp`] ?? [];
    if (binding !== undefined) return Number(binding.HostPort);
    const dockerRemedies =
      port === dockerPort
        ? ([`add a socket unit that listens on ${dockerPort} to the node's cloud-config`] as const)
        : [];
    throw new ClusterError(
      'E_NODE_LACKS',
      `port ${port} of ${node.name} is not published: ${reason}`,
      { remedies: [...dockerRemedies, `corral shell ${node.name}${nameFlag(plan.name)}`] },
    );
  }

  async #exec(script: string, args: readonly string[], stdio: Stdio, cwd: string): Promise<number> {
    const { node, plan, environment } = this.#options;
    if (node.state !== 'running') throw notRunningError(node, plan.name);
    const tty = isTerminal(stdio);
    const nodePlan = plan.nodes.find(({ name }) => name === node.name);
    const nodeVariables = {
      CORRAL_NAME: plan.name,
      CORRAL_NODE_NAME: node.name,
      ...(nodePlan && etcdctlVariables(nodePlan)),
    };
    const termVariables = tty ? { TERM: environment['TERM'] ?? 'xterm' } : {};
    const command = [leafCgroupWrapper, 'sh', '-c', script, 'corral', ...toSpawnableArgs(args)];
    const container = await this.#getContainer();
    try {
      return await execStreaming(container, command, stdio, {
        environment: { ...nodeVariables, ...termVariables },
        cwd,
        tty,
      });
    } catch (error) {
      if (error instanceof ClusterError) throw error;
      throw new ClusterError(
        'E_FAILED',
        `cannot run commands on ${node.name}: ${engineErrorMessage(error)}`,
        { cause: error, remedies: [`corral node inspect ${node.name}${nameFlag(plan.name)}`] },
      );
    }
  }

  async #getContainer(): Promise<Docker.Container> {
    const { state } = this.#options;
    const { docker } = await this.#connect();
    return docker.getContainer(resourceName(toClusterKey(state), this.node));
  }

  #connect(): Promise<Engine> {
    const { plan, environment } = this.#options;
    this.#engine ??= connectEngine(engineVariables(plan) ?? environment);
    return this.#engine;
  }
}

function rejectHostOption(node: string, { host }: RunOptions = {}): void {
  if (host !== true) return;
  const message = `--host works only with process nodes, and ${node} is a container`;
  throw new ClusterError('E_USAGE', message, { remedies: ['omit --host'] });
}
