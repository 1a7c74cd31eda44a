// The `etcd` shim that a test suite finds first on PATH. It runs the same kind of store as the
// cluster, with the suite's settings. Under `corral try`, the fault proxy listens on its client
// URLs.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { findInstallation } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import { Listener, errorMessage, etcdShimDirectory, findTool } from '@corral/kit';
import { freePort } from '@corral/witness';
import type { Witness } from '@corral/witness';
import { tell } from '../../../context/context.js';
import type { Context } from '../../../context/context.js';
import type { Environment } from '../../../context/proxies.js';
import { withUsersPath } from '../../../context/users-path.js';
import { hasAddress } from '../../../options/env-templates.js';
import type { EnvTemplate } from '../../../options/env-templates.js';
import {
  clientPortsOf,
  defaultClientUrl,
  proxyAddressesOf,
  wildcardsMoved,
} from './listen-urls.js';
import { answerText, writeScripts } from './scripts.js';
import type { Answer, Question } from './scripts.js';
import { ServerProcess } from './server-process.js';
import { settingsOf } from './settings.js';
import type { Changes, Settings } from './settings.js';

export type ShimOptions = {
  readonly cluster: Cluster;
  readonly context: Context;
  readonly templates: readonly EnvTemplate[];
  /** If absent, servers listen on their client URLs directly. */
  readonly proxy?: {
    readonly witness: Witness;
    /** Called before a server binds a port that Corral may be holding. */
    readonly yieldPort: (port: number) => void;
  };
};

export class EtcdShim {
  readonly #options: ShimOptions;
  readonly #directory: string;
  readonly #command: readonly string[];
  /**
   * Variables that Corral sets for clients. The server must not see them, because etcd would read
   * them as settings.
   */
  readonly #ownVariables: readonly string[];
  readonly #secret = randomUUID();
  readonly #server = createServer((socket) => void this.#serve(socket));
  readonly #sockets = new Set<Socket>();
  readonly #processes = new Set<ServerProcess>();
  /** Requests are handled one at a time, because the port probes of one could take the ports of another. */
  #queue: Promise<unknown> = Promise.resolve();
  #hasWarned = false;
  /** The number of servers started since the last `stopServers`, and how many of them are behind the proxy. */
  started = 0;
  proxied = 0;

  private constructor(options: ShimOptions) {
    const { cluster, templates } = options;
    const { etcd } = cluster.plan;
    this.#options = options;
    this.#directory = join(cluster.folder, etcdShimDirectory);
    this.#command = etcd === undefined ? [process.execPath, findInstallation().etcd] : [etcd.file];
    const names = templates.filter(hasAddress).map(({ name }) => name);
    this.#ownVariables = ['ETCD_ENDPOINTS', 'ETCD_CACERT', ...names];
  }

  static async open(options: ShimOptions): Promise<EtcdShim> {
    const shim = new EtcdShim(options);
    mkdirSync(shim.#directory, { recursive: true, mode: 0o700 });
    await once(shim.#server.listen({ host: '127.0.0.1', port: 0 }).unref(), 'listening');
    const { port } = shim.#server.address() as AddressInfo;
    writeScripts(shim.#directory, { port, secret: shim.#secret, server: shim.#command });
    return shim;
  }

  onPath(given: Environment): Environment {
    // If PATH is unset, programs search the system's default path.
    const { PATH = '/usr/local/bin:/usr/bin:/bin' } = given;
    // npm prepends `node_modules/.bin`, which may contain Corral's own `etcd`. That one redirects
    // to the shim through this variable.
    const CORRAL_ETCD_SHIM = join(this.#directory, 'etcd');
    return { ...given, PATH: `${this.#directory}${delimiter}${PATH}`, CORRAL_ETCD_SHIM };
  }

  /** Kills any servers that the test suite left running, and resolves when their ports are free. */
  async stopServers(): Promise<void> {
    await this.#queue;
    await Promise.all([...this.#processes].map((one) => one.kill()));
    this.started = 0;
    this.proxied = 0;
  }

  async close(): Promise<void> {
    this.#server.close();
    await this.stopServers();
    for (const socket of this.#sockets) socket.destroy();
  }

  async #serve(socket: Socket): Promise<void> {
    this.#sockets.add(socket);
    socket.on('error', () => socket.destroy());
    socket.once('close', () => this.#sockets.delete(socket));
    try {
      const [line] = (await once(createInterface(socket), 'line')) as [string];
      const question = JSON.parse(line) as Question;
      if (question.secret !== this.#secret) throw new Error('not from our shim');
      const answer = this.#queue.then(() => this.#answer(question));
      this.#queue = answer.catch(() => undefined);
      socket.end(answerText(await answer));
    } catch {
      // The shim reports the missing response itself.
      socket.destroy();
    }
  }

  async #answer(question: Question): Promise<Answer> {
    const { pid, words } = question;
    const server = new ServerProcess(this.#directory, pid);
    this.#processes.add(server);
    void server.ended.then(() => this.#processes.delete(server));
    const plain = { command: [...this.#command, ...words], unset: this.#ownVariables, notes: [] };
    if (words.some((word) => /^--?(h|help|version)(=true)?$/.test(word))) return plain;
    if (['gateway', 'grpc-proxy'].includes(words[0] ?? '')) {
      // These subcommands are etcd clients, which Corral's etcd does not implement.
      const real = findTool('etcd', withUsersPath(this.#options.context.environment), []);
      const isOurs = this.#options.cluster.plan.etcd === undefined;
      return isOurs && real !== undefined ? { ...plain, command: [real, ...words] } : plain;
    }
    this.started += 1;
    let settings: Settings;
    try {
      settings = settingsOf(question);
    } catch (error) {
      return { ...plain, notes: this.#unproxied(error) };
    }
    for (const port of clientPortsOf(settings)) this.#options.proxy?.yieldPort(port);
    const moved = await wildcardsMoved(settings);
    const notes = Object.entries(moved).map(
      ([name, urls]) =>
        `changed --${name} to ${urls}, because the port is in use on another address`,
    );
    const behind = await this.#putBehindProxy(server, settings, moved).catch((error: unknown) => {
      notes.push(...this.#unproxied(error));
      return {};
    });
    const scratchFile = join(this.#directory, `config-${pid}.yml`);
    const changed = settings.with({ ...moved, ...behind }, scratchFile);
    const unset = [...this.#ownVariables, ...changed.unset];
    return { command: [...this.#command, ...changed.words], unset, notes };
  }

  /**
   * Puts the fault proxy on the server's client URLs and returns the setting overrides for that.
   * The advertised URLs do not change, so member lists point to the proxy.
   */
  async #putBehindProxy(
    server: ServerProcess,
    settings: Settings,
    moved: Changes,
  ): Promise<Changes> {
    const { proxy } = this.#options;
    if (proxy === undefined) return {};
    if (settings.get('listen-client-http-urls') !== undefined) {
      throw new Error('--listen-client-http-urls separates HTTP from gRPC');
    }
    const asked = moved['listen-client-urls'] ?? settings.get('listen-client-urls');
    const addresses = proxyAddressesOf(asked ?? defaultClientUrl);
    const port = await freePort();
    // Like etcd, accept connections early and hold them until the server is ready.
    const listener = await Listener.open(addresses);
    void server.ended.then(() => listener.close());
    const url = `http://127.0.0.1:${port}`;
    void server.listensAt(port).then(async (isUp) => {
      if (!isUp) return;
      const leave = proxy.witness.standBefore(url, listener);
      await server.ended;
      leave();
    });
    this.proxied += 1;
    // etcd requires advertised URLs whenever listen URLs are set.
    const needsAdvertised =
      asked === undefined && settings.get('advertise-client-urls') === undefined;
    return {
      'listen-client-urls': url,
      ...(needsAdvertised && { 'advertise-client-urls': defaultClientUrl }),
    };
  }

  /**
   * Returns a note for the shim to print. Also prints it once from Corral, because test suites
   * often discard their etcd's output.
   */
  #unproxied(why: unknown): readonly string[] {
    if (this.#options.proxy === undefined) return [];
    const note = `the etcd that the tests started runs without fault injection: ${errorMessage(why)}`;
    if (!this.#hasWarned) tell(this.#options.context, `corral: ${note}\n`);
    this.#hasWarned = true;
    return [note];
  }
}
