// Decides what to run when envtest starts etcd or an API server. The API server is a real one,
// pooled or new, that listens on another port and stores its data in the Corral cluster. The fault
// proxy takes the port and the certificate that envtest chose.
import { once } from 'node:events';
import { join, resolve } from 'node:path';
import { freePort } from '@corral/witness/kubernetes';
import type { KubernetesWitness } from '@corral/witness/kubernetes';
import type { ChangeLog } from '../changes/change-log.js';
import { jsonStorage } from '../changes/stored.js';
import { wordsOf } from '../control-plane/control-plane.js';
import type { Programs } from '../control-plane/programs.js';
import type { Secrets } from '../control-plane/secrets.js';
import type { KeptServer } from '../kept/kept-server.js';
import type { Pool } from '../kept/pool.js';
import { readFlagFile } from './flag-files.js';
import { valueOf, without } from './flags.js';
import type { Answer, Question } from './messages.js';
import { recipeOf } from './recipe.js';

/** The scripts that Node runs in place of envtest's binaries. */
export type OwnFiles = {
  /** The built form of shim-main.ts. */
  readonly standIn: string;
  readonly etcd: string;
};

export type StartOptions = {
  readonly programs: Programs;
  readonly files: OwnFiles;
  readonly etcdServers: readonly string[];
  readonly secrets: Secrets;
  readonly witness: KubernetesWitness;
  readonly pool: Pool;
  readonly log: ChangeLog;
};

/**
 * An etcd that envtest has started. Objects last as long as this etcd would keep them, including
 * across restarts of its API server.
 */
type Etcd = {
  readonly urls: readonly string[];
  /** The key prefix for an API server that is not pooled. */
  readonly prefix: string;
  /** The exit signals of this etcd's shim and of its API servers' shims. */
  readonly standIns: AbortSignal[];
  /** The pooled server, if any. This is decided when the first API server starts. */
  kept?: Promise<KeptServer | undefined>;
};

/** The key prefix shared by all API servers that are not pooled. */
export const envtestPrefix = '/envtest-';
const trustFlag = 'requestheader-client-ca-file';

export class Starts {
  readonly #options: StartOptions;
  readonly #etcds = new Set<Etcd>();
  #etcdCount = 0;
  /** Undefined outside of a search. */
  #run: { readonly keepsServers: boolean; hasReusedServer: boolean } | undefined;

  constructor(options: StartOptions) {
    this.#options = options;
  }

  /** Called at the start of each run of a search. */
  begin({ keepsServers }: { readonly keepsServers: boolean }): void {
    this.#run = { keepsServers, hasReusedServer: false };
  }

  /** Whether a pooled server has been used since `startRun`. */
  get hasReusedServer(): boolean {
    return this.#run?.hasReusedServer ?? false;
  }

  async answer(question: Question, gone: AbortSignal): Promise<Answer> {
    const { program, words } = question;
    const { files, programs } = this.#options;
    const command = program === 'etcd' ? [process.execPath, files.etcd] : [programs.apiServer];
    if (words.some((word) => /^(-h|--help|--version)(=|$)/.test(word))) {
      return { words: [...command, ...words] };
    }
    return program === 'etcd'
      ? this.#startEtcd(command, words, gone)
      : this.#startServer(question, gone);
  }

  async #startEtcd(
    command: readonly string[],
    words: readonly string[],
    gone: AbortSignal,
  ): Promise<Answer> {
    const urls = valueOf(words, 'listen-client-urls') ?? '';
    const prefix = `${envtestPrefix}${this.#etcdCount++}/`;
    const etcd = { urls: urls.split(','), prefix, standIns: [gone] };
    this.#etcds.add(etcd);
    void this.#outlive(etcd);
    const [, host, port] = /^http:\/\/([\d.]+):([1-9]\d*)$/.exec(urls) ?? [];
    if (this.#run?.keepsServers !== true || host === undefined || !words.every(isUsualForEtcd)) {
      return { words: [...command, ...words] };
    }
    const realPort = await freePort();
    const listen = `--listen-client-urls=http://127.0.0.1:${realPort}`;
    return {
      words: [...command, ...without(words, ['listen-client-urls']), listen],
      onDemand: { host, port: Number(port), realPort },
    };
  }

  /** Returns the etcd's pooled server to the pool once all of its shims have exited. */
  async #outlive(etcd: Etcd): Promise<void> {
    for (const gone of etcd.standIns) if (!gone.aborted) await once(gone, 'abort');
    this.#etcds.delete(etcd);
    const server = await etcd.kept;
    if (server !== undefined) this.#options.pool.release(server);
  }

  async #startServer(question: Question, gone: AbortSignal): Promise<Answer> {
    const { pool, log, etcdServers } = this.#options;
    const run = this.#run;
    const [url = ''] = valueOf(question.words, 'etcd-servers')?.split(',') ?? [];
    const etcd = [...this.#etcds].findLast(({ urls }) => urls.includes(url));
    if (etcd === undefined || valueOf(question.words, 'etcd-servers-overrides')) log.giveUp();
    if (etcd === undefined) return this.#startNewServer(question, gone, {});
    etcd.standIns.push(gone);
    const recipe = run?.keepsServers === true ? recipeOf(question) : undefined;
    etcd.kept ??= recipe ? pool.lease(recipe, question.cwd, gone) : Promise.resolve(undefined);
    const kept = await etcd.kept;
    // The shim exited without getting a server, so let the next API server on this etcd try the
    // pool again.
    if (gone.aborted && kept === undefined) delete etcd.kept;
    gone.throwIfAborted();
    if (run !== undefined && kept !== undefined) run.hasReusedServer = true;
    const prefix = kept?.prefix ?? etcd.prefix;
    await log.include(prefix);
    if (kept !== undefined && kept.key === recipe?.key) {
      await this.#openFront(question, gone, kept.port);
      return { isServed: true };
    }
    // A server with different flags is about to use the pooled server's objects, so that server
    // must not be reused.
    kept?.spoil();
    const hasMediaType = valueOf(question.words, 'storage-media-type') !== undefined;
    // Replace envtest's etcd with the Corral cluster, so that cluster faults affect this API server.
    return this.#startNewServer(question, gone, {
      'etcd-servers': etcdServers.join(),
      'etcd-prefix': prefix.slice(0, -1),
      ...(run !== undefined && !hasMediaType && jsonStorage),
    });
  }

  async #startNewServer(
    question: Question,
    gone: AbortSignal,
    storage: Readonly<Record<string, string>>,
  ): Promise<Answer> {
    const { secrets, programs } = this.#options;
    const port = await freePort();
    const trusted = fileOf(question, trustFlag);
    await this.#openFront(question, gone, port);
    const names = valueOf(question.words, 'requestheader-allowed-names') ?? '';
    const flags = {
      ...secrets.servingFlags,
      'secure-port': String(port),
      // Tests of aggregated APIs have their own front proxy, which the server must still trust.
      ...(trusted && { [trustFlag]: secrets.write(`ca-${port}.crt`, `${trusted}\n${secrets.ca}`) }),
      ...(names !== '' && { 'requestheader-allowed-names': `${names},witness` }),
      ...storage,
    };
    // The header name lists are additive. For all other flags, Corral's value replaces envtest's.
    const replaced = Object.keys(flags).filter((name) => !name.endsWith('-headers'));
    return { words: [programs.apiServer, ...without(question.words, replaced), ...wordsOf(flags)] };
  }

  /** Opens the fault proxy on envtest's port, in front of the real server at `port`. */
  async #openFront(question: Question, gone: AbortSignal, port: number): Promise<void> {
    const { secrets, witness } = this.#options;
    const { words } = question;
    const folder = valueOf(words, 'cert-dir') ?? '/var/run/kubernetes';
    const front = await witness.standBefore({
      server: { port, ca: secrets.ca, front: secrets.front },
      host: valueOf(words, 'bind-address') ?? '127.0.0.1',
      port: Number(valueOf(words, 'secure-port') ?? 6443),
      certificate: {
        cert: fileOf(question, 'tls-cert-file', join(folder, 'apiserver.crt')) ?? '',
        key: fileOf(question, 'tls-private-key-file', join(folder, 'apiserver.key')) ?? '',
      },
      clientCa: fileOf(question, 'client-ca-file'),
    });
    if (gone.aborted) front.close();
    else gone.addEventListener('abort', () => front.close());
  }
}

function fileOf({ words, cwd }: Question, flag: string, usual?: string): string | undefined {
  const file = valueOf(words, flag) ?? usual;
  return file === undefined ? undefined : readFlagFile(flag, resolve(cwd, file)).toString();
}

/** An etcd with any other flag may have peers or additional ports, so it cannot be started on demand. */
function isUsualForEtcd(word: string): boolean {
  return /^--((listen|advertise)-(client|peer)-urls|data-dir|unsafe-no-fsync)=/.test(word);
}
