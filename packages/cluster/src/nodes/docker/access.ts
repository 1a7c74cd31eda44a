// User access to a container node. Commands run as root through Docker exec, and logs come from the
// node's journal. The connection to the Docker daemon is opened on first use.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterError, toSpawnableArgs } from '@corral/kit';
import { connectEngine, engineMessage } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import type Docker from 'dockerode';
import type {
  AccessOptions,
  Ends,
  FileSide,
  LogQuery,
  LogSource,
  NodeAccess,
  SshTarget,
} from '../access/access.js';
import { engineVariables } from '../../model/plan/cluster-plan.js';
import { nameFlag } from '../../model/status/missing.js';
import { missingProgram, notRunning, unfitProgram } from '../access/run-here.js';
import { DockerFiles } from './inside/files.js';
import { Journal } from './inside/journal-source.js';
import { clusterLabels, engineName, keyOf } from './engine/labels.js';
import { leaf } from './container/node-container.js';
import { sshPort } from './published.js';
import { execForUser, isTerminal } from './inside/user-exec.js';

const [notFound, notFit] = [127, 126];
const enginePort = 2375;
/**
 * Looks up the program `$1` as shells do. Exits with 127 if it is missing, and with 126 if it is
 * not executable.
 */
const lookUp =
  'found=$(command -v -- "$1" 2>/dev/null) || exit 127; case $found in */*) ' +
  '[ -e "$found" ] || exit 127; { [ -x "$found" ] && [ ! -d "$found" ]; } || exit 126;; esac; ';
const login = '[ ! -r /etc/profile.d/corral.sh ] || . /etc/profile.d/corral.sh; ';

export class DockerAccess implements NodeAccess {
  readonly node: string;
  readonly files: FileSide;
  readonly logPlace: string;
  readonly #options: AccessOptions;
  readonly #journal: Journal;
  #engine: Promise<Engine> | undefined;

  constructor(options: AccessOptions) {
    const { node, plan, state } = options;
    this.#options = options;
    this.node = node.name;
    this.logPlace = `corral logs ${node.name}${nameFlag(plan.name)}`;
    const shared = {
      node: node.name,
      isRunning: node.state === 'running',
      container: () => this.#container(),
    };
    this.files = new DockerFiles(shared);
    this.#journal = new Journal({
      ...shared,
      labels: clusterLabels(keyOf(state)),
      docker: async () => (await this.#connect()).docker,
    });
  }

  async run(words: readonly string[], ends: Ends): Promise<number> {
    const code = await this.#exec(`${login}${lookUp}exec "$@"`, words, ends, '/');
    if (code !== notFound && code !== notFit) return code;
    // Either the lookup or the program itself exited with 126 or 127. Repeat the lookup alone to
    // find out which.
    const nobody = { ...ends, stdin: undefined };
    const looked = await this.#exec(`${login}${lookUp}`, words.slice(0, 1), nobody, '/');
    const where = `on ${this.node}`;
    if (looked === notFound) throw missingProgram(words[0] ?? '', where);
    if (looked === notFit) throw unfitProgram(words[0] ?? '', where, 'EACCES');
    return code;
  }

  shell(ends: Ends): Promise<number> {
    return this.#exec('exec "$@"', ['bash', '-l'], ends, '/root');
  }

  loggedUnits(): Promise<readonly string[]> {
    return this.#journal.units();
  }

  log(query: LogQuery): LogSource {
    return this.#journal.open(query);
  }

  lastLines(unit: string, count: number): Promise<readonly string[]> {
    return this.#journal.lastLines(unit, count);
  }

  async ssh(): Promise<SshTarget> {
    const { state, plan, node } = this.#options;
    const planned = plan.nodes.find(({ name }) => name === node.name);
    const inside = planned === undefined ? 22 : sshPort(planned);
    const port = await this.#published(inside, 'its sshd cannot be reached');
    const folder = join(state.folder, 'ssh');
    const key = join(folder, 'id_ed25519');
    return {
      host: '127.0.0.1',
      port,
      user: 'core',
      identityFile: existsSync(key) ? key : undefined,
      knownHostsFile: join(folder, 'known_hosts'),
      // Include the container ID, because a node that was removed and added again has a new host key.
      alias: `${plan.name}.${node.name}.${(node.container ?? '').slice(0, 12)}`,
    };
  }

  async dockerHost(): Promise<string> {
    const why = 'the node has no Docker daemon listening on it';
    return `tcp://127.0.0.1:${await this.#published(enginePort, why)}`;
  }

  /**
   * Returns the port on 127.0.0.1 at which the node's `port` is published. Throws ClusterError
   * E_NODE_LACKS if it is not.
   */
  async #published(port: number, why: string): Promise<number> {
    const { node, plan } = this.#options;
    if (node.state !== 'running') throw notRunning(node, plan.name);
    const { NetworkSettings: settings } = await (await this.#container()).inspect();
    // dockerode's types omit that a port's bindings can be null.
    const ports: Readonly<Record<string, readonly { readonly HostPort: string }[] | null>> =
      settings.Ports;
    const [binding] = ports[`${port}/tcp`] ?? [];
    if (binding !== undefined) return Number(binding.HostPort);
    const opens =
      port === enginePort
        ? ([`add a socket unit that listens on ${enginePort} to the node's cloud-config`] as const)
        : [];
    throw new ClusterError(
      'E_NODE_LACKS',
      `port ${port} of ${node.name} is not published: ${why}`,
      { remedies: [...opens, `corral shell ${node.name}${nameFlag(plan.name)}`] },
    );
  }

  async #exec(
    script: string,
    words: readonly string[],
    ends: Ends,
    folder: string,
  ): Promise<number> {
    const { node, plan, environment } = this.#options;
    if (node.state !== 'running') throw notRunning(node, plan.name);
    const tty = isTerminal(ends);
    const own = { CORRAL_NAME: plan.name, CORRAL_NODE_NAME: node.name };
    const term = tty ? { TERM: environment['TERM'] ?? 'xterm' } : {};
    const line = [leaf, 'sh', '-c', script, 'corral', ...toSpawnableArgs(words)];
    const container = await this.#container();
    try {
      return await execForUser(container, line, ends, {
        environment: { ...own, ...term },
        folder,
        tty,
      });
    } catch (error) {
      if (error instanceof ClusterError) throw error;
      throw new ClusterError(
        'E_FAILED',
        `cannot run commands on ${node.name}: ${engineMessage(error)}`,
        { cause: error, remedies: [`corral node inspect ${node.name}${nameFlag(plan.name)}`] },
      );
    }
  }

  async #container(): Promise<Docker.Container> {
    const { state } = this.#options;
    const { docker } = await this.#connect();
    return docker.getContainer(engineName(keyOf(state), this.node));
  }

  #connect(): Promise<Engine> {
    const { plan, environment } = this.#options;
    this.#engine ??= connectEngine(engineVariables(plan) ?? environment);
    return this.#engine;
  }
}
