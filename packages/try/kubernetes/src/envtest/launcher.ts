// Decides what to run when envtest starts etcd or an API server. The real API server (pooled or
// new) listens on another port, and stores its data in the Corral cluster. The fault proxy serves
// the port and certificate that envtest chose.
import { once } from 'node:events';
import { join, resolve } from 'node:path';
import { findFreePort } from '@corral/fault-proxy/kubernetes';
import type { KubernetesFaultProxy } from '@corral/fault-proxy/kubernetes';
import type { ChangeLog } from '../changes/change-log.js';
import { jsonStorageFlags } from '../changes/stored-objects.js';
import { formatFlags } from '../control-plane/control-plane.js';
import type { Secrets } from '../control-plane/secrets.js';
import type { PooledServer } from '../pool/pooled-server.js';
import type { ServerPool } from '../pool/server-pool.js';
import { addAdvertiseAddress } from './advertise-address.js';
import { readFlagFile } from './flag-files.js';
import { getFlagValue, removeFlags } from './flags.js';
import type { ShimResponse, ShimRequest } from './messages.js';
import { toServerSpec } from './server-spec.js';

/** The scripts that Node runs in place of envtest's binaries. */
export type ShimFiles = {
  /** The path of the compiled shim-main.ts. */
  readonly standIn: string;
  readonly etcd: string;
};

type LauncherOptions = {
  /** Returns the path of the real kube-apiserver. Throws if there is none. */
  readonly findApiServer: (request: ShimRequest) => string;
  readonly files: ShimFiles;
  readonly etcdServers: readonly string[];
  readonly secrets: Secrets;
  readonly proxy: KubernetesFaultProxy;
  readonly pool: ServerPool;
  readonly log: ChangeLog;
};

/**
 * An etcd that envtest has started. Its Kubernetes objects are kept in Corral's store for as long
 * as this etcd runs, so they survive API server restarts.
 */
type EtcdInstance = {
  readonly urls: readonly string[];
  /** The key prefix for an API server that is not pooled. */
  readonly prefix: string;
  /** Signals that abort when a shim exits: one for this etcd, and one for each of its API servers. */
  readonly shimExits: AbortSignal[];
  /**
   * The pooled API server that is assigned to this etcd, if any. It is chosen when envtest starts the first API
   * server for this etcd.
   */
  pooled?: Promise<PooledServer | undefined>;
};

/** The key prefix shared by all API servers that are not pooled. */
export const envtestPrefix = '/envtest-';
const clientCaFlag = 'requestheader-client-ca-file';

export class EnvtestLauncher {
  readonly #options: LauncherOptions;
  readonly #etcds = new Set<EtcdInstance>();
  #etcdCount = 0;
  /** The current run of a fault search. Undefined outside of a search. */
  #run: { readonly reusesServers: boolean; hasReusedServer: boolean } | undefined;

  constructor(options: LauncherOptions) {
    this.#options = options;
  }

  startRun({ reusesServers }: { readonly reusesServers: boolean }): void {
    this.#run = { reusesServers, hasReusedServer: false };
  }

  /** Whether a pooled server has been used since `startRun`. */
  get hasReusedServer(): boolean {
    return this.#run?.hasReusedServer ?? false;
  }

  async handleRequest(request: ShimRequest, exited: AbortSignal): Promise<ShimResponse> {
    const { program, words: args } = request;
    const { files, findApiServer } = this.#options;
    const command = program === 'etcd' ? [process.execPath, files.etcd] : [findApiServer(request)];
    if (args.some((arg) => /^(-h|--help|--version)(=|$)/.test(arg))) {
      return { words: [...command, ...args] };
    }
    return program === 'etcd'
      ? this.#startEtcd(command, args, exited)
      : this.#startServer({ ...request, words: addAdvertiseAddress(args) }, exited);
  }

  async #startEtcd(
    command: readonly string[],
    args: readonly string[],
    exited: AbortSignal,
  ): Promise<ShimResponse> {
    const urls = getFlagValue(args, 'listen-client-urls') ?? '';
    const prefix = `${envtestPrefix}${this.#etcdCount++}/`;
    const etcd = { urls: urls.split(','), prefix, shimExits: [exited] };
    this.#etcds.add(etcd);
    void this.#releaseAfterExit(etcd);
    const [, host, port] = /^http:\/\/([\d.]+):([1-9]\d*)$/.exec(urls) ?? [];
    if (
      this.#run?.reusesServers !== true ||
      host === undefined ||
      !args.every(isStandardEtcdFlag)
    ) {
      return { words: [...command, ...args] };
    }
    const realPort = await findFreePort();
    const listenFlag = `--listen-client-urls=http://127.0.0.1:${realPort}`;
    return {
      words: [...command, ...removeFlags(args, ['listen-client-urls']), listenFlag],
      onDemand: { host, port: Number(port), realPort },
    };
  }

  /**
   * Waits until the shims of this etcd and of its API servers have exited. Then releases the pooled server, if
   * any.
   */
  async #releaseAfterExit(etcd: EtcdInstance): Promise<void> {
    for (const exited of etcd.shimExits) if (!exited.aborted) await once(exited, 'abort');
    this.#etcds.delete(etcd);
    const server = await etcd.pooled;
    if (server !== undefined) this.#options.pool.release(server);
  }

  async #startServer(request: ShimRequest, exited: AbortSignal): Promise<ShimResponse> {
    const { pool, log, etcdServers, findApiServer } = this.#options;
    const run = this.#run;
    const [url = ''] = getFlagValue(request.words, 'etcd-servers')?.split(',') ?? [];
    const etcd = [...this.#etcds].findLast(({ urls }) => urls.includes(url));
    if (etcd === undefined || getFlagValue(request.words, 'etcd-servers-overrides'))
      log.invalidate("the tests' API server stores objects in an etcd that Corral does not watch");
    if (etcd === undefined) return this.#startNewServer(request, exited, {});
    etcd.shimExits.push(exited);
    const spec =
      run?.reusesServers === true ? toServerSpec(request, findApiServer(request)) : undefined;
    etcd.pooled ??= spec ? pool.acquire(spec, request.cwd, exited) : Promise.resolve(undefined);
    const pooled = await etcd.pooled;
    // The shim exited without getting a server, so let the next API server on this etcd try the
    // pool again.
    if (exited.aborted && pooled === undefined) delete etcd.pooled;
    exited.throwIfAborted();
    if (run !== undefined && pooled !== undefined) run.hasReusedServer = true;
    const prefix = pooled?.prefix ?? etcd.prefix;
    await log.include(prefix);
    if (pooled !== undefined && pooled.key === spec?.key) {
      await this.#openProxyPort(request, exited, pooled.port);
      return { isServed: true };
    }
    // A new server with different flags is about to write under the pooled server's key prefix, so
    // the pooled server must not be reused.
    pooled?.retire();
    const hasMediaType = getFlagValue(request.words, 'storage-media-type') !== undefined;
    // Replace envtest's etcd with the Corral cluster, so that cluster faults affect this API server.
    return this.#startNewServer(request, exited, {
      'etcd-servers': etcdServers.join(),
      'etcd-prefix': prefix.slice(0, -1),
      ...(run !== undefined && !hasMediaType && jsonStorageFlags),
    });
  }

  async #startNewServer(
    request: ShimRequest,
    exited: AbortSignal,
    storageFlags: Readonly<Record<string, string>>,
  ): Promise<ShimResponse> {
    const { secrets, findApiServer } = this.#options;
    const port = await findFreePort();
    const testProxyCa = readFlagText(request, clientCaFlag);
    await this.#openProxyPort(request, exited, port);
    const allowedNames = getFlagValue(request.words, 'requestheader-allowed-names') ?? '';
    const flags = {
      ...secrets.servingFlags,
      'secure-port': String(port),
      // Trust the test's front proxy CA as well as Corral's, because tests of aggregated APIs run their own
      // proxy.
      ...(testProxyCa && {
        [clientCaFlag]: secrets.write(`ca-${port}.crt`, `${testProxyCa}\n${secrets.ca}`),
      }),
      ...(allowedNames !== '' && { 'requestheader-allowed-names': `${allowedNames},witness` }),
      ...storageFlags,
    };
    // Corral's flags replace envtest's, except for the `*-headers` flags, whose values accumulate.
    const replacedFlagNames = Object.keys(flags).filter((name) => !name.endsWith('-headers'));
    return {
      words: [
        findApiServer(request),
        ...removeFlags(request.words, replacedFlagNames),
        ...formatFlags(flags),
      ],
    };
  }

  /** Opens the fault proxy on envtest's port, in front of the real server at `port`. */
  async #openProxyPort(request: ShimRequest, exited: AbortSignal, port: number): Promise<void> {
    const { secrets, proxy } = this.#options;
    const { words: args } = request;
    const certDir = getFlagValue(args, 'cert-dir') ?? '/var/run/kubernetes';
    const proxyPort = await proxy.standBefore({
      server: { port, ca: secrets.ca, front: secrets.front },
      host: getFlagValue(args, 'bind-address') ?? '127.0.0.1',
      port: Number(getFlagValue(args, 'secure-port') ?? 6443),
      certificate: {
        cert: readFlagText(request, 'tls-cert-file', join(certDir, 'apiserver.crt')) ?? '',
        key: readFlagText(request, 'tls-private-key-file', join(certDir, 'apiserver.key')) ?? '',
      },
      clientCa: readFlagText(request, 'client-ca-file'),
    });
    if (exited.aborted) proxyPort.close();
    else exited.addEventListener('abort', () => proxyPort.close());
  }
}

function readFlagText(
  { words: args, cwd }: ShimRequest,
  flag: string,
  defaultPath?: string,
): string | undefined {
  const file = getFlagValue(args, flag) ?? defaultPath;
  return file === undefined ? undefined : readFlagFile(flag, resolve(cwd, file)).toString();
}

/**
 * Whether this etcd flag allows a lazy start. With other flags, etcd may have peers or additional
 * ports, so it must start immediately.
 */
function isStandardEtcdFlag(arg: string): boolean {
  return /^--((listen|advertise)-(client|peer)-urls|data-dir|unsafe-no-fsync)=/.test(arg);
}
