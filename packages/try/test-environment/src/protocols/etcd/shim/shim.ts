// The `etcd` shim that a test suite finds first on PATH. It runs the same kind of store as the
// cluster, with the suite's settings. Under `corral try`, the fault proxy listens on its client
// URLs.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { findInstallation, markTemporaryServer } from '@corral/cluster';
import type { Cluster, Environment } from '@corral/cluster';
import {
  Listener,
  SerialQueue,
  errorMessage,
  etcdShimDirectory,
  findTool,
  prependToSearchPath,
  systemClock,
  withUserPath,
} from '@corral/kit';
import { findFreePort } from '@corral/fault-proxy';
import type { FaultProxy } from '@corral/fault-proxy';
import type { Context } from '../../../context/context.js';
import { hasAddress } from '../../../options/env-templates.js';
import type { EnvTemplate } from '../../../options/env-templates.js';
import {
  readClientPorts,
  defaultClientUrl,
  toProxyAddresses,
  rewriteBlockedWildcards,
} from './listen-urls.js';
import { renderResponse, writeScripts } from './scripts.js';
import type { ShimResponse, ShimRequest } from './scripts.js';
import { ServerProcess } from './server-process.js';
import { readEtcdSettings } from './settings.js';
import type { SettingOverrides, Settings } from './settings.js';

type ShimOptions = {
  readonly cluster: Cluster;
  readonly context: Context;
  readonly templates: readonly EnvTemplate[];
  /** The fault proxy to put in front of each server. If absent, servers listen on their client URLs directly. */
  readonly proxy?: {
    readonly faultProxy: FaultProxy;
    /** Called before a server binds a port that Corral may be holding. */
    readonly releasePort: (port: number) => void;
  };
};

export class EtcdShim {
  readonly #options: ShimOptions;
  readonly #dir: string;
  readonly #command: readonly string[];
  /**
   * Variables that Corral sets for clients. The server must not see them, because etcd would read
   * them as settings.
   */
  readonly #clientVariables: readonly string[];
  readonly #secret = randomUUID();
  readonly #server = createServer((socket) => void this.#serve(socket));
  readonly #sockets = new Set<Socket>();
  readonly #processes = new Set<ServerProcess>();
  /** Serializes requests. Otherwise one request's port probes could briefly take the ports that another needs. */
  readonly #queue = new SerialQueue();
  #hasWarned = false;
  /** The number of servers started since the last `stopServers`. */
  startedCount = 0;
  /** How many of the started servers are behind the fault proxy. */
  proxiedCount = 0;
  /** The wall-clock time at which a server behind the fault proxy last exited. */
  lastExitWallTime = 0;

  private constructor(options: ShimOptions) {
    const { cluster, templates } = options;
    const { etcd } = cluster.plan;
    this.#options = options;
    this.#dir = join(cluster.folder, etcdShimDirectory);
    this.#command = etcd === undefined ? [process.execPath, findInstallation().etcd] : [etcd.file];
    const names = templates.filter(hasAddress).map(({ name }) => name);
    this.#clientVariables = ['ETCD_ENDPOINTS', 'ETCD_CACERT', ...names];
  }

  static async open(options: ShimOptions): Promise<EtcdShim> {
    const shim = new EtcdShim(options);
    mkdirSync(shim.#dir, { recursive: true, mode: 0o700 });
    await once(shim.#server.listen({ host: '127.0.0.1', port: 0 }).unref(), 'listening');
    const { port } = shim.#server.address() as AddressInfo;
    writeScripts(shim.#dir, { port, secret: shim.#secret, server: shim.#command });
    return shim;
  }

  addToPath(environment: Environment): Environment {
    // If PATH is unset, start from the system's default path, which programs would otherwise search.
    const { PATH = '/usr/local/bin:/usr/bin:/bin' } = environment;
    // npm prepends `node_modules/.bin` to PATH, so Corral's own `etcd` binary may shadow the shim.
    // That binary reads this variable and runs the shim.
    const CORRAL_ETCD_SHIM = join(this.#dir, 'etcd');
    return { ...environment, PATH: prependToSearchPath([this.#dir], PATH), CORRAL_ETCD_SHIM };
  }

  /** Kills the servers that the tests have started, and resolves when their ports are free. */
  async stopServers(): Promise<void> {
    await this.#queue.idle();
    await Promise.all([...this.#processes].map((server) => server.kill()));
    this.startedCount = 0;
    this.proxiedCount = 0;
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
      const request = JSON.parse(line) as ShimRequest;
      if (request.secret !== this.#secret) throw new Error('not from our shim');
      const response = await this.#queue.run(() => this.#handleRequest(request));
      socket.end(renderResponse(response));
    } catch {
      // Just close the connection, because the shim reports an error when it gets no response.
      socket.destroy();
    }
  }

  async #handleRequest(request: ShimRequest): Promise<ShimResponse> {
    const { pid, args } = request;
    const server = new ServerProcess(this.#dir, pid);
    this.#processes.add(server);
    void server.exited.then(() => this.#processes.delete(server));
    const defaultResponse = {
      command: [...this.#command, ...args],
      unset: this.#clientVariables,
      notes: [],
    };
    if (args.some((arg) => /^--?(h|help|version)(=true)?$/.test(arg))) return defaultResponse;
    if (['gateway', 'grpc-proxy'].includes(args[0] ?? '')) {
      // Corral's etcd does not implement these subcommands, so use a real etcd if there is one.
      // They are clients and need no proxy.
      const realEtcd = findTool('etcd', withUserPath(this.#options.context.environment), []);
      const usesCorralEtcd = this.#options.cluster.plan.etcd === undefined;
      return usesCorralEtcd && realEtcd !== undefined
        ? { ...defaultResponse, command: [realEtcd, ...args] }
        : defaultResponse;
    }
    this.startedCount += 1;
    let settings: Settings;
    try {
      settings = readEtcdSettings(request);
    } catch (error) {
      return { ...defaultResponse, notes: this.#warnUnproxied(error) };
    }
    for (const port of readClientPorts(settings)) this.#options.proxy?.releasePort(port);
    const wildcardOverrides = await rewriteBlockedWildcards(settings);
    const notes = Object.entries(wildcardOverrides).map(
      ([name, urls]) =>
        `changed --${name} to ${urls}, because the port is in use on another address`,
    );
    const proxyOverrides = await this.#putBehindProxy(server, settings, wildcardOverrides).catch(
      (error: unknown) => {
        notes.push(...this.#warnUnproxied(error));
        return {};
      },
    );
    const scratchFile = join(this.#dir, `config-${pid}.yml`);
    const rewritten = settings.with({ ...wildcardOverrides, ...proxyOverrides }, scratchFile);
    const unset = [...this.#clientVariables, ...rewritten.unset];
    return { command: [...this.#command, ...rewritten.args], unset, notes };
  }

  /**
   * Makes the fault proxy listen on the server's client URLs, and returns overrides that move the
   * server to a private port. The advertised URLs do not change, so member lists point to the
   * proxy.
   */
  async #putBehindProxy(
    server: ServerProcess,
    settings: Settings,
    wildcardOverrides: SettingOverrides,
  ): Promise<SettingOverrides> {
    const { proxy } = this.#options;
    if (proxy === undefined) return {};
    if (settings.get('listen-client-http-urls') !== undefined) {
      throw new Error('--listen-client-http-urls separates HTTP from gRPC');
    }
    const listenUrls =
      wildcardOverrides['listen-client-urls'] ?? settings.get('listen-client-urls');
    const addresses = toProxyAddresses(listenUrls ?? defaultClientUrl);
    const port = await findFreePort();
    markTemporaryServer(addresses.map((address) => address.port));
    // Like etcd, accept connections early and hold them until the server is ready.
    const listener = await Listener.open(addresses);
    void server.exited.then(() => {
      this.lastExitWallTime = systemClock.wallTime();
      listener.close();
    });
    const url = `http://127.0.0.1:${port}`;
    void server.waitUntilListening(port).then(async (isUp) => {
      if (!isUp) return;
      const detach = proxy.faultProxy.standBefore(url, listener);
      await server.exited;
      detach();
    });
    this.proxiedCount += 1;
    // Advertise the default URL if the test has set neither listen URLs nor advertised URLs. Corral sets a listen
    // URL here, and etcd then requires an advertised one.
    const needsAdvertised =
      listenUrls === undefined && settings.get('advertise-client-urls') === undefined;
    return {
      'listen-client-urls': url,
      ...(needsAdvertised && { 'advertise-client-urls': defaultClientUrl }),
    };
  }

  /**
   * Returns a note that the server runs without fault injection, for the shim to print. Corral also
   * prints it once itself, because test suites often discard their etcd's output.
   */
  #warnUnproxied(error: unknown): readonly string[] {
    if (this.#options.proxy === undefined) return [];
    const note = `the etcd that the tests started runs without fault injection: ${errorMessage(error)}`;
    if (!this.#hasWarned) this.#options.context.printErr(`corral: ${note}\n`);
    this.#hasWarned = true;
    return [note];
  }
}
